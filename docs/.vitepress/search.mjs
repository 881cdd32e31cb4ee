/** How the search of the site ranks the sections of the pages. */

/**
 * How much a section counts: the beginning of a page more than its other sections, and pages about the inside of Simurgh less than
 * those for its users. It runs in the browser, so it must not use anything outside of it.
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
};
