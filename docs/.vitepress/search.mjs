/**
 * How the search of the site reads a query and ranks the sections of the pages. VitePress sends each function to the browser as text, so
 * none may use anything outside of itself.
 */

/**
 * Turns a query into the words to look for. Each also finds the words that start with it.
 *
 * @param {string} query
 */
const tokenize = (query) => {
  /** @type {[RegExp, string][]} What readers call things, and what the manual calls them. */
  const synonyms = [
    [/\b(?:sign(?:ing)?[ -]?|log-?)(in|out)\b/gi, "sign $1"],
    // As two words, they can be about logs: "logging in production".
    [
      /\blog(?:ging)? in\b(?=\W*$| (?:with|using|via|as|to|and|or|page|form|(?:an? |the )?users?)\b)/gi,
      "sign in",
    ],
    [/\blog(?:ging)? out\b(?! of memory)/gi, "sign out"],
    [/\bget(?:ting)? started\b/gi, "quickstart"],
    [/\bk8s\b/gi, "kubernetes"],
  ];
  // Nearly every section has these, so the longest would win.
  const filler = /^(a|an|the|how|what|to|do|does|can|i|my|is|are)$/i;
  // Without it, "deployment" finds every form of "deploy". Shorter stems would find other words, and `onPending` is a name.
  const ending = /(?<=^[A-Z]?[a-z]{5,})(ments?|ing)$/;

  const reworded = synonyms.reduce((text, [theirs, ours]) => text.replaceAll(theirs, ours), query);
  const words = reworded.split(/[\s\p{P}]+/u).filter((word) => word !== "");
  const meaningful = words.filter((word) => !filler.test(word));

  return (meaningful.length > 0 ? meaningful : words).map((word) => word.replace(ending, ""));
};

/**
 * How much a section counts: the beginning of a page more than its other sections, and pages about the inside of Simurgh less than
 * those for its users.
 *
 * @param {string} id the address of the section, such as `/channels#joins`
 * @param {string} _term
 * @param {{ titles?: string[] }} [fields] with the headings above this one
 */
const boostDocument = (id, _term, { titles = [] } = {}) => {
  if (id.includes("/decisions/")) return 0.05;
  if (/^\/(architecture|simulator|checker|benchmarks|deployment-tests)\b/.test(id)) return 0.3;
  if (/^\/(api|pages|performance|protocol|glossary)\b/.test(id)) return 0.3;
  return titles.length === 0 ? 3 : 1;
};

/** Options of MiniSearch. The first three are the defaults of VitePress. */
export const searchOptions = {
  fuzzy: 0.2,
  prefix: true,
  boost: { title: 4, text: 2, titles: 1 },
  boostDocument,
  tokenize,
};
