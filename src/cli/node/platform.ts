import { networkInterfaces } from "node:os";
import { currentPlatform } from "../../system/platform.js";
import { loopback } from "../support/ports.js";

/** The address for `--host auto`: all addresses on a hosting platform, and loopback on other machines. */
export function automaticHost(): string {
  if (currentPlatform() === undefined) return loopback;

  // `::` includes IPv4, but needs IPv6 in the system. Some private networks have only IPv6.
  const addresses = Object.values(networkInterfaces()).flat();
  return addresses.some((address) => address?.family === "IPv6") ? "::" : "0.0.0.0";
}
