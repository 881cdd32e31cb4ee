type Child = Node | string;

/** Creates an element. Its text is not parsed as HTML. */
export function make<K extends keyof HTMLElementTagNameMap>(
  tag: K,
  properties: Partial<HTMLElementTagNameMap[K]> = {},
  ...children: Child[]
): HTMLElementTagNameMap[K] {
  const element = document.createElement(tag);
  Object.assign(element, properties);
  element.append(...children);
  return element;
}

const repeatMs = 500;
/** A finger doesn't land on the same pixel twice. */
const repeatPx = 32;
let lastClick: MouseEvent | undefined;

function isRepeat({ detail, x, y, timeStamp }: MouseEvent): boolean {
  // `detail` counts the clicks in a row. It's 0 for a key, and can stay at 1 for taps.
  if (detail !== 1 || lastClick === undefined) return detail > 1;

  const isNear = Math.hypot(x - lastClick.x, y - lastClick.y) < repeatPx;
  return isNear && timeStamp - lastClick.timeStamp < repeatMs;
}

/** Creates a button that ignores the second half of a double click or tap, because another row may have moved under the pointer by then. */
export function button(properties: Partial<HTMLButtonElement>, clicked: () => void): HTMLButtonElement {
  const element = make("button", { type: "button", ...properties });
  element.addEventListener("click", (event) => {
    if (isRepeat(event)) return;

    lastClick = event;
    clicked();
  });
  return element;
}

/** Returns the element with an id. Throws if it has another type. */
export function find<T extends HTMLElement>(id: string, kind: new () => T): T {
  const element = document.getElementById(id);
  if (element instanceof kind) return element;
  throw new Error(`the page has no ${kind.name} #${id}`);
}

const clock = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit" });
const clockWithSeconds = new Intl.DateTimeFormat(undefined, {
  hour: "2-digit",
  minute: "2-digit",
  second: "2-digit",
});

/** Formats a time of day. */
export function timeElement(at: Date, seconds = false): HTMLTimeElement {
  const text = (seconds ? clockWithSeconds : clock).format(at);
  return make("time", { dateTime: at.toISOString(), title: at.toLocaleString(), textContent: text });
}

/** Formats a duration: `0.4 s`, `12 s`, `3 min`. */
export function durationText(ms: number): string {
  if (ms < 9_950) return `${(ms / 1_000).toFixed(ms < 995 ? 2 : 1)} s`;
  if (ms < 90_000) return `${Math.round(ms / 1_000)} s`;
  return `${Math.round(ms / 60_000)} min`;
}
