import { SimurghError } from "../shared/errors.js";

/** Without `max`, any safe integer. With `Infinity`, also `Infinity` itself. */
export type OptionRange = readonly [min: number, max?: number];

/** An option without a default, in a group from which the type of its options is derived. */
export const option = <Value>(): Value | undefined => undefined;

export function invalid(message: string): SimurghError {
  return new SimurghError("endpoint_config_invalid", message);
}

/** Throws if the value is not a list. The message does not contain the value, because it may be a secret. */
export function requireList<T>(name: string, value: readonly T[]): readonly T[] {
  if (Array.isArray(value)) return value;
  throw invalid(`${name} must be a list, not a ${typeof value}: write it in square brackets`);
}

/** Throws unless the value has the method. Plain JavaScript can pass anything, such as a function that was not called. */
export function requireMethod(name: string, value: unknown, method: string, wanted: string): void {
  if (typeof Reflect.get(Object(value), method) !== "function") throw invalid(`${name} must be ${wanted}`);
}

/** Throws for options or a callback that follow a function's last parameter. `map` passes an index there, which means nothing. */
export function refuseExtra(call: string, extra: unknown, error = invalid): void {
  if (extra === Object(extra))
    throw error(`${call} has too many arguments: remove those that it would ignore`);
}

/** Throws for a check that is named but has no value, as after a typo or with an unset variable. Its default would let more through. */
export function refuseUnset<Options extends object>(
  group: string,
  options: Options,
  names: readonly (keyof Options & string)[],
  fix: string,
  error = invalid,
): void {
  for (const name of names) {
    const value = options[name];
    if (name in options && (value === undefined || value === null))
      throw error(`${group}.${name} is ${value}: ${fix}`);
  }
}

/** Why a value is not a whole number in the range, if so. */
export function rangeFault(value: unknown, [min, max]: OptionRange): string | undefined {
  const isWhole = Number.isSafeInteger(value) || (value === max && max === Number.POSITIVE_INFINITY);
  if (isWhole && Number(value) >= min && Number(value) <= (max ?? Number.MAX_SAFE_INTEGER)) return undefined;
  const upTo = max === undefined ? "" : ` and <= ${max}`;
  return `must be a whole number >= ${min}${upTo}, not ${String(value)}`;
}

/** Throws unless the value can be a node's name. The name is sent as a header of every HTTP answer. */
export function requireNodeName(name: string): string {
  if (!/^[\x21-\x7e]{1,255}$/.test(name)) {
    throw invalid(`name must be 1 to 255 visible ASCII characters, not ${JSON.stringify(name)}`);
  }
  return name;
}
