/**
 * Maximum number of nested arrays and objects in a client's message. Parsing deeper JSON needs several times as much
 * memory, and recursive code would overflow the stack.
 */
export const nestingMax = 512;

export function isTooDeep(text: string): boolean {
  if (text.length <= 2 * nestingMax || !opensOften(text)) return false;

  let depth = 0;
  let isInString = false;
  for (let i = 0; i < text.length; i++) {
    const char = text[i];
    if (char === '"') isInString = !isInString;
    else if (isInString) {
      // The next character is escaped.
      if (char === "\\") i++;
    } else if (char === "[" || char === "{") {
      depth++;
      if (depth > nestingMax) return true;
    } else if (char === "]" || char === "}") depth--;
  }
  return false;
}

/**
 * Whether the text has more than `nestingMax` opening brackets. Few messages do, and this check is faster than a scan.
 */
function opensOften(text: string): boolean {
  let opened = 0;
  for (const bracket of ["[", "{"]) {
    for (let at = text.indexOf(bracket); at >= 0; at = text.indexOf(bracket, at + 1)) {
      opened++;
      if (opened > nestingMax) return true;
    }
  }
  return false;
}
