/** Compiled topic patterns. The first declared match wins. */
export interface TopicRoutes<T> {
  match(topic: string): T | undefined;
}

/** Returns the error in a pattern, if any. `*` may only be the last character. */
export function patternFault(pattern: string): string | undefined {
  const star = pattern.indexOf("*");
  if (star >= 0 && star !== pattern.length - 1) return "`*` may only be the last character";
  return pattern === "" ? "a pattern must not be empty" : undefined;
}

export function matches(pattern: string, name: string): boolean {
  return pattern.endsWith("*") ? name.startsWith(pattern.slice(0, -1)) : name === pattern;
}

export function compileRoutes<T>(declared: Iterable<readonly [pattern: string, target: T]>): TopicRoutes<T> {
  const routes = [...declared];
  return { match: (topic) => routes.find(([pattern]) => matches(pattern, topic))?.[1] };
}
