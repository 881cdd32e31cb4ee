import { SimurghError } from "../../shared/errors.js";

export function invalidDiscovery(message: string): SimurghError {
  return new SimurghError("discovery_config_invalid", message);
}

export function portNumber(name: string, value: number): number {
  if (Number.isInteger(value) && value >= 1 && value <= 65_535) return value;
  throw invalidDiscovery(`${name} must be a port from 1 to 65535, not ${String(value)}`);
}
