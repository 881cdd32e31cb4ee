/** Shows plain Markdown code blocks as tabs and as highlighted changes, so that the pages also read well as files. */

const hasTitle = (token) => token?.type === "fence" && /\[.+\]/.test(token.info);

/** A plugin of markdown-it. Blocks that follow each other with a title, such as `tsx [React]`, become tabs. */
export function codeTabs(md) {
  md.core.ruler.after("block", "code-tabs", (state) => {
    const marker = (side, nesting) => new state.Token(`container_code-group_${side}`, "div", nesting);

    state.tokens = state.tokens.flatMap((token, index, tokens) => {
      if (!hasTitle(token)) return token;

      const before = hasTitle(tokens[index - 1]) ? [] : [marker("open", 1)];
      const after = hasTitle(tokens[index + 1]) ? [] : [marker("close", -1)];
      return [...before, token, ...after];
    });
  });
}

/** A plugin of markdown-it. A `diff` whose first line names a file gets the language of that file, and passes its signs to `diffSigns`. */
export function fileDiffs(md) {
  md.core.ruler.push("file-diffs", ({ tokens }) => {
    for (const token of tokens) {
      const [, language] = /^ \/\/ \S+\.(\w+)\n/.exec(token.content) ?? [];
      if (token.info !== "diff" || language === undefined) continue;

      const lines = token.content.trimEnd().split("\n");
      const signs = lines.map((line) => (line[0] === " " ? "=" : line[0]));
      token.info = `${language} signs:${signs.join("")}`;
      token.content = `${lines.map((line) => line.slice(1)).join("\n")}\n`;
    }
  });
}

/** A transformer of Shiki, which marks the added and removed lines with the classes of the theme. */
export const diffSigns = {
  line(element, number) {
    const [, signs = ""] = /signs:(\S+)/.exec(this.options.meta?.__raw ?? "") ?? [];
    const change = { "+": "add", "-": "remove" }[signs[number - 1]];

    if (change !== undefined) this.addClassToHast(element, ["diff", change]);
  },
};
