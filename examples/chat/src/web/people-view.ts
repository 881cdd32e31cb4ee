import type { Device } from "../people.js";
import { find, make } from "./dom.js";
import { nodeBadge } from "./node-badge.js";
import type { Person } from "./people.js";

/** Maximum number of shown people. */
const peopleShownMax = 40;
const nodesShownMax = 3;
/** With more, the line does not list the names. */
const typistsNamedMax = 3;

/** SVG paths of the devices, in a 16 x 16 square. */
const deviceShapes: Record<Device, { readonly words: string; readonly path: string }> = {
  desktop: { words: "on a computer", path: "M2.5 3h11v7.5h-11zM1 13h14" },
  phone: { words: "on a phone", path: "M4.5 1.5h7v13h-7zM7 12.5h2" },
};

/** Shows who is in the current chat, and who is typing. */
export class PeopleView {
  readonly #list = find("people", HTMLUListElement);
  readonly #title = find("people-count", HTMLElement);
  readonly #more = find("people-more", HTMLElement);
  readonly #bar = find("chat-here", HTMLElement);
  readonly #typing = find("typing", HTMLElement);
  #shown = "";

  /** Shows these people of `count`. `me` is the name of this tab. */
  show(people: readonly Person[], count: number, me: string | undefined): void {
    const sorted = people.toSorted((one, other) => order(one, other, me));
    // Most updates do not change the list.
    const state = JSON.stringify([me, count, sorted.map((person) => ({ ...person, typing: false }))]);
    if (state !== this.#shown) this.#showList(sorted, count, me);
    this.#shown = state;
    const typists = sorted.filter(({ name, typing }) => typing && name !== me);
    this.#typing.textContent = typingText(typists.map(({ name }) => name));
  }

  #showList(people: readonly Person[], count: number, me: string | undefined): void {
    this.#list.replaceChildren(
      ...people.slice(0, peopleShownMax).map((person) => personItem(person, person.name === me)),
      this.#more,
    );
    // A scrollable list must be reachable by keyboard.
    if (this.#list.scrollHeight > this.#list.clientHeight) this.#list.tabIndex = 0;
    else this.#list.removeAttribute("tabindex");
    const more = count - Math.min(people.length, peopleShownMax);
    this.#more.hidden = more <= 0;
    this.#more.textContent = `and ${numberText(more)} more`;
    this.#title.textContent = count === 0 ? "" : numberText(count);
    this.#bar.textContent = count === 0 ? "" : hereText(count);
  }
}

/** Formats `1 person here`, `3 people here`, `2,000 people here`. */
export function hereText(count: number): string {
  return count === 1 ? "1 person here" : `${numberText(count)} people here`;
}

/** In the language of the page. */
export function numberText(count: number): string {
  return count.toLocaleString("en");
}

/** Formats who is typing, with a limited length. */
function typingText(names: readonly string[]): string {
  if (names.length === 0) return "";
  if (names.length > typistsNamedMax) return "Several people are typing…";
  const last = names.at(-1);
  if (names.length === 1) return `${last} is typing…`;
  return `${names.slice(0, -1).join(", ")} and ${last} are typing…`;
}

/** Sorts by name, with this tab's name first. */
function order(one: Person, other: Person, me: string | undefined): number {
  if (one.name === me || other.name === me) return one.name === me ? -1 : 1;
  return one.name.localeCompare(other.name) || (one.name < other.name ? -1 : 1);
}

function personItem({ name, sessions, nodes, devices, away }: Person, isMe: boolean): HTMLLIElement {
  const label = make("span", { className: "person-name", dir: "auto", textContent: name, title: name });
  const item = make("li", { className: "person" }, label);
  if (isMe) item.append(make("span", { className: "person-you", textContent: "you" }));
  if (sessions > 1) {
    const times = make("span", { className: "sessions", textContent: `×${sessions}` });
    times.title = `${sessions} sessions`;
    item.append(times);
  }
  const where = make("span", { className: "person-where" });
  for (const device of devices) where.append(...deviceIcon(device));
  for (const node of nodes.slice(0, nodesShownMax)) where.append(nodeBadge(node));
  if (nodes.length > nodesShownMax) where.append(`+${nodes.length - nodesShownMax}`);
  item.append(where);
  item.classList.toggle("away", away);
  item.dataset.name = name;
  return item;
}

const svg = "http://www.w3.org/2000/svg";

/** An icon with a text for screen readers. */
function deviceIcon(device: Device): Node[] {
  const { words, path } = deviceShapes[device];
  const icon = document.createElementNS(svg, "svg");
  icon.setAttribute("class", "device");
  icon.setAttribute("viewBox", "0 0 16 16");
  icon.setAttribute("aria-hidden", "true");
  const shape = document.createElementNS(svg, "path");
  shape.setAttribute("d", path);
  const title = document.createElementNS(svg, "title");
  title.textContent = words;
  icon.append(title, shape);
  return [icon, make("span", { className: "unseen", textContent: ` ${words} ` })];
}
