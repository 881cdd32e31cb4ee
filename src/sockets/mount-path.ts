import { invalid } from "../options/option-checks.js";
import { pathOf } from "../shared/request-path.js";

/**
 * A compiled path pattern such as `/socket/:room/websocket`. Returns the values of its variables, or undefined when the
 * path does not match. Takes paths that `pathOf` made.
 */
export type PathMatcher = (path: string) => Readonly<Record<string, string>> | undefined;

/** Compiles a mount path. Throws `endpoint_config_invalid` when it does not begin with a slash. */
export function compilePath(pattern: string): PathMatcher {
  if (!pattern.startsWith("/")) throw invalid(`path ${JSON.stringify(pattern)} must start with "/"`);

  const whole = pathOf(pattern);
  const wanted = whole.split("/");
  if (!wanted.some((segment) => segment.startsWith(":"))) return (path) => (path === whole ? {} : undefined);

  return (path) => {
    const segments = path.split("/");
    if (segments.length !== wanted.length) return undefined;

    const values: Record<string, string> = {};
    for (const [i, want] of wanted.entries()) {
      const segment = segments[i] ?? "";
      if (!want.startsWith(":")) {
        if (segment !== want) return undefined;
      } else {
        if (segment === "") return undefined;
        values[want.slice(1)] = decodeSegment(segment);
      }
    }
    return values;
  };
}

function decodeSegment(segment: string): string {
  try {
    return decodeURIComponent(segment);
  } catch {
    return segment; // The application gets a broken escape as the client sent it.
  }
}
