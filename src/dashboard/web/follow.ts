import type { Channel, Socket } from "phoenix";
import { FOLLOW_PREFIX, type FollowParams, type FrameLine, type FrameLines } from "../protocol.js";
import { clockText, countText, find, make } from "./dom.js";

/** A shown message. */
interface Row {
  readonly atMs: number;
  readonly element: HTMLLIElement;
}

/** Above: the oldest are removed. */
const framesMax = 500;
const arrows = { in: "client → server", out: "server → client", opened: "connected", closed: "closed" };

/** The part of the page that shows the messages of one client or topic. */
export class FollowView {
  readonly #socket: () => Socket | undefined;
  readonly #frames = find("frames", HTMLOListElement);
  readonly #frame = find("frames-frame", HTMLElement);
  /** The shown messages, the oldest first. */
  #rows: Row[] = [];
  readonly #state = find("follow-state", HTMLParagraphElement);
  readonly #end = find("follow-end", HTMLButtonElement);
  readonly #payloads = find("follow-payloads", HTMLInputElement);
  #channel: Channel | undefined = undefined;
  /** What `#channel` follows, such as `topic room:lobby`. */
  #target = "";

  constructor(socket: () => Socket | undefined) {
    this.#socket = socket;
    find("follow-form", HTMLFormElement).addEventListener("submit", (event) => {
      event.preventDefault();
      this.#start();
    });
    this.#end.addEventListener("click", () => this.#stop("Stopped."));
    this.#payloads.addEventListener("change", () => this.#switchPayloads());
  }

  /** Follows a client or a topic, and goes to where it is shown. */
  follow(kind: FollowParams["kind"], name: string): void {
    find("follow-kind", HTMLSelectElement).value = kind;
    find("follow-name", HTMLInputElement).value = name;

    const title = find("follow-title", HTMLHeadingElement);
    title.focus();
    // At the top, so that a phone has room for the messages.
    title.scrollIntoView();
    this.#start();
  }

  #start(): void {
    this.#stop("");
    const name = find("follow-name", HTMLInputElement).value.trim();
    const kind = find("follow-kind", HTMLSelectElement).value;

    this.#frames.replaceChildren();
    this.#rows = [];

    const topic = FOLLOW_PREFIX + crypto.getRandomValues(new Uint32Array(2)).join("-");
    // A function, so that a rejoin asks for payloads only if they are still wanted.
    const params = () => ({ kind, name, payloads: this.#payloads.checked });
    const channel = this.#socket()?.channel(topic, params);
    if (channel === undefined) return;

    this.#channel = channel;
    this.#target = `${kind} ${name}`;
    channel.on("frames", (frames: FrameLines) => this.#show(frames));
    channel
      .join()
      .receive("ok", () => {
        this.#showFollowing();
        this.#end.disabled = false;
      })
      .receive("error", ({ reason }) => this.#stop(`Cannot follow: ${reason}`));
  }

  /** Earlier messages stay. Nodes collect payloads only on request, so those of earlier messages can't be added. */
  #switchPayloads(): void {
    const payloads = this.#payloads.checked;
    if (!payloads) for (const payload of this.#frames.querySelectorAll("code")) payload.remove();

    const channel = this.#channel;
    channel?.push("payloads", { payloads }).receive("ok", () => {
      if (channel === this.#channel) this.#showFollowing();
    });
  }

  #showFollowing(): void {
    const payloads = this.#payloads.checked ? " New messages show their payloads." : "";
    this.#state.textContent = `Follows ${this.#target}.${payloads}`;
  }

  #stop(why: string): void {
    // A disabled button loses the focus.
    if (document.activeElement === this.#end) find("follow-name", HTMLInputElement).focus();

    this.#channel?.leave();
    this.#channel = undefined;
    this.#end.disabled = true;
    this.#state.textContent = why;
  }

  #show({ lines, left }: FrameLines): void {
    const { scrollHeight, scrollTop, clientHeight } = this.#frame;
    const isAtEnd = scrollHeight - scrollTop - clientHeight < 40;

    for (const line of lines) {
      // Within a millisecond, a message from a client comes before what the nodes send because of it.
      const atMs = line.way === "in" ? line.atMs - 0.5 : line.atMs;
      this.#insert({ atMs, element: this.#row(line) });
    }
    if (left > 0) {
      const element = make("li", { className: "wait" }, `${countText(left)} more messages are not shown`);
      this.#insert({ atMs: lines.at(-1)?.atMs ?? Date.now(), element });
    }

    for (const { element } of this.#rows.splice(0, this.#rows.length - framesMax)) element.remove();
    if (isAtEnd) this.#frame.scrollTop = this.#frame.scrollHeight;
  }

  /** Inserts a message at its time: nodes send theirs in groups, so those of another node can come late. */
  #insert(row: Row): void {
    const place = this.#rows.findLastIndex(({ atMs }) => atMs <= row.atMs) + 1;
    this.#frames.insertBefore(row.element, this.#rows[place]?.element ?? null);
    this.#rows.splice(place, 0, row);
  }

  #row({ atMs, client, way, topic, event, bytes, payload }: FrameLine): HTMLLIElement {
    const who =
      client === undefined
        ? "all clients"
        : make("button", { type: "button", className: "link", name: "Client", value: client }, client);
    const direction = make("span", { className: "soft" }, arrows[way]);

    const row = make("li", {}, clockText(atMs), " ", direction, " ", who, " ");
    row.append(make("strong", {}, event), ` ${topic ?? ""} `);
    if (bytes !== undefined) row.append(make("span", { className: "soft" }, `${countText(bytes)} B`));
    if (payload !== undefined && this.#payloads.checked) row.append(make("code", {}, payload));
    return row;
  }
}
