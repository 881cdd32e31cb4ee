/** GitHub's callouts can't have a title, so ours begin with bold words. This plugin of markdown-it makes those the title on the site. */
export function calloutTitles(md) {
  md.core.ruler.after("normalize", "callout-titles", (state) => {
    state.src = state.src.replaceAll(
      /^( *> \[!\w+\])\n( *> )\*\*([^*]+?)\.\*\*\s+(?:> )?/gm,
      (_all, kind, quote, title) => {
        const plainTitle = title.replaceAll(/\n *> /g, " ").replaceAll("`", "");
        return `${kind} ${plainTitle}\n${quote}`;
      },
    );
  });
}
