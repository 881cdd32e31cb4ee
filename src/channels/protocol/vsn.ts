export type Vsn = "1.0.0" | "2.0.0";

/** Build metadata is ignored. Its `+` arrives as a space if the client did not escape it. */
const SUPPORTED = /^([12])\.0\.(?:0|[1-9]\d{0,8})(?:[+ ][0-9A-Za-z-]{1,64}(?:\.[0-9A-Za-z-]{1,64}){0,8})?$/;

/**
 * The version of a `vsn` parameter; 1.0.0 without one. As in Phoenix, V1 accepts `~> 1.0.0` and V2 `~> 2.0.0`. Undefined
 * for others.
 */
export function negotiateVsn(vsn: unknown): Vsn | undefined {
  if (vsn === undefined) return "1.0.0";
  const major = typeof vsn === "string" ? SUPPORTED.exec(vsn)?.[1] : undefined;
  if (major === undefined) return undefined;
  return major === "1" ? "1.0.0" : "2.0.0";
}
