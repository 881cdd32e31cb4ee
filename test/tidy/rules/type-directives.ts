import type { Rule } from "../source-file.js";

const directive = /^[\s*]*@ts-(nocheck|expect-error)/;

/** No comment hides type errors. Biome refuses only the third such directive, with `noTsIgnore`. */
export const typeDirectives: Rule = {
  name: "type directives",
  applies: (path) => path.startsWith("src/"),
  check: (file) =>
    file.comments
      .filter(({ value }) => directive.test(value))
      .map(({ start }) => ({ line: file.lineOf(start), what: "a directive that ignores type errors" })),
};
