import { make } from "./dom.js";

/** The golden angle gives neighbouring numbers different colours. */
const goldenAngle = 137.508;
const firstHue = 85;

/** The colour of a node, from the number at the end of its name, or from the whole name. */
function hueOf(shortName: string): number {
  const digits = /(\d{1,6})$/.exec(shortName)?.[1];
  const number = digits === undefined ? sum(shortName) : Number(digits);
  return Math.round((firstHue + number * goldenAngle) % 360);
}

function sum(text: string): number {
  let total = 0;
  for (const char of text) total += char.codePointAt(0) ?? 0;
  return total;
}

/** The short name: `n1` of `n1@127.0.0.1`. */
export function shortNodeName(node: string): string {
  return node.split("@", 1)[0] || node;
}

/** A label with the short name in the node's colour. The tooltip has the full name. */
export function nodeBadge(node: string): HTMLElement {
  const short = shortNodeName(node);
  const badge = make("span", { className: "node", title: node, textContent: short });
  badge.style.setProperty("--hue", String(hueOf(short)));
  return badge;
}
