const AUTHORITY = /^[A-Za-z][A-Za-z0-9+.-]*:\/\/[^/?#]*/;

/**
 * Returns the path and query of a request target. Removes a fragment, and the origin if the client sent a whole URL.
 */
export function originForm(whole: string): string {
  const hash = whole.indexOf("#");
  const target = hash < 0 ? whole : whole.slice(0, hash);
  if (target.startsWith("/")) return target;

  const afterOrigin = target.replace(AUTHORITY, "");
  const hadOrigin = afterOrigin !== target;
  return hadOrigin && !afterOrigin.startsWith("/") ? `/${afterOrigin}` : afterOrigin;
}

/** Returns the path without empty segments, as Phoenix does: `//a/b/` becomes `/a/b`. */
export function pathOf(target: string): string {
  const question = target.indexOf("?");
  const path = question < 0 ? target : target.slice(0, question);
  if (!path.includes("//") && !path.endsWith("/")) return path;
  return `/${path.split("/").filter(Boolean).join("/")}`;
}
