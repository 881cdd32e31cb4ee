/**
 * Keeps all cells of a table on the screen. Where its columns do not fit side by side, `theme/tables.css` stacks the cells of each row.
 * Widths are estimated from the text, in characters, so that a page needs no script for its layout.
 */

const PHONE_WIDTH = 46;
const DESKTOP_WIDTH = 104;
const CELL_PADDING = 3;
/** Sentences are hard to read in a narrower column. */
const PROSE_WIDTH = 24;
/** Code up to this length should stay on one line. */
const CODE_LENGTH_MAX = 40;
const CODE_CHARACTER_WIDTH = 1.1;

const textOf = (cell) => cell.content.map(({ content }) => content).join("");

/** The rows of the table that opens at this token, beginning with the header. */
function rowsAt(tokens, start) {
  const rows = [];

  for (let index = start; tokens[index].type !== "table_close"; index++) {
    const { type, children } = tokens[index];
    if (type === "tr_open") rows.push([]);
    if (type === "inline") rows.at(-1).push({ element: tokens[index - 1], content: children });
  }
  return rows;
}

/** The width of the longest part of a token that should not wrap. */
function unbrokenWidth({ type, content }) {
  const longestWord = Math.max(...content.split(" ").map((word) => word.length));
  if (type !== "code_inline") return longestWord;

  return Math.max(longestWord, Math.min(content.length, CODE_LENGTH_MAX)) * CODE_CHARACTER_WIDTH;
}

/** The least width in which a column reads well. */
function columnWidth([header, ...cells]) {
  const unbroken = [header, ...cells].flatMap(({ content }) => content.map(unbrokenWidth));
  const prose = cells.map((cell) => Math.min(textOf(cell).length, PROSE_WIDTH));

  return Math.max(...unbroken, ...prose) + CELL_PADDING;
}

/** Gives the cells the name of their column. The cells of short columns share a line when they are stacked. */
function labelCells([header, ...cells]) {
  const shortCells = cells.filter((cell) => textOf(cell).length <= PROSE_WIDTH);
  const isShort = shortCells.length > (cells.length * 2) / 3;

  for (const { element } of cells) {
    element.attrSet("data-label", textOf(header));
    if (isShort) element.attrJoin("class", "short");
  }
}

/** On which screens the table is stacked. */
function stackingOf(columns) {
  const width = columns.reduce((sum, column) => sum + columnWidth(column), 0);
  if (width <= PHONE_WIDTH) return "never";

  return width <= DESKTOP_WIDTH ? "narrow" : "always";
}

/** A plugin of markdown-it. */
export function stackedTables(md) {
  md.renderer.rules.table_open = (tokens, start) => {
    const rows = rowsAt(tokens, start);
    const columns = rows[0].map((_header, index) => rows.map((row) => row[index]));

    // The first cell is the title of its row, and a single cell below it needs no label.
    if (columns.length > 2) columns.slice(1).forEach(labelCells);

    return `<div class="table" data-stacked="${stackingOf(columns)}"><table tabindex="0">\n`;
  };
  md.renderer.rules.table_close = () => "</table></div>\n";
}
