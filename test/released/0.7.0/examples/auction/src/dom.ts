/** The element of the page with this id, which must be of this kind. */
export function find<Kind extends HTMLElement>(id: string, kind: new () => Kind): Kind {
  const element = document.getElementById(id);
  if (!(element instanceof kind)) throw new Error(`the page has no ${kind.name} #${id}`);

  return element;
}

/** Makes an element. Text goes in as text, never as HTML. */
export function make(tag: string, ...children: (Node | string)[]): HTMLElement {
  const element = document.createElement(tag);
  element.append(...children);
  return element;
}

/** `n1` of `n1@127.0.0.1`. */
export const shortName = (node: string): string => node.replace(/@.*/, "");

/** The name of a node in its colour, which is the same in the chat and the dashboard. */
export function nodeBadge(node: string): HTMLElement {
  const number = Number(/\d*$/.exec(shortName(node))?.[0]);

  const badge = make("span", shortName(node));
  badge.className = "node";
  // The golden angle gives neighbouring numbers different colours.
  badge.style.setProperty("--hue", String(Math.round((85 + number * 137.508) % 360)));
  return badge;
}
