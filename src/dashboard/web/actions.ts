import type { Channel } from "phoenix";
import type { Reached } from "../protocol.js";
import { countText } from "./dom.js";
import type { Fleet } from "./fleet.js";

const clientsText = (count: number): string => `${countText(count)} ${count === 1 ? "client" : "clients"}`;

/** What each button does: a question before it, and its result for the number of clients that were reached. */
const actions: Readonly<
  Record<string, { ask?(name: string): string; done(name: string, clients: number): string }>
> = {
  drain: {
    ask: (node) =>
      `Drain ${node}? Its clients move to other nodes, and it accepts no new ones until you resume it.`,
    done: (node) => `${node} drains.`,
  },
  resume: { done: (node) => `${node} takes clients again.` },
  disconnect: {
    ask: (id) => `Disconnect ${id}? The client can reconnect.`,
    done: (id, clients) =>
      clients === 0 ? `No client has the socket id ${id}.` : `Disconnected ${clientsText(clients)}.`,
  },
  revoke: {
    ask: (user) => `Revoke all tokens of user ${user}? The user must sign in again.`,
    done: (user, clients) =>
      clients === 0
        ? `No client is connected with a token of ${user}. Tokens issued so far are revoked.`
        : `Revoked the tokens of ${user} and disconnected ${clientsText(clients)}.`,
  },
  publish: {
    done: (topic, clients) =>
      clients === 0 ? `No client is in ${topic}.` : `Published to ${clientsText(clients)}.`,
  },
};

/** The part of the page that changes the fleet. Each form shows its own result. */
export class Actions {
  readonly #view: () => Channel | undefined;
  readonly #fleet: Fleet;
  /** Shows the result of an action when a node has told how many clients it reached. */
  readonly #shows = new Map<string, (reached: Reached) => void>();

  constructor(view: () => Channel | undefined, fleet: Fleet) {
    this.#view = view;
    this.#fleet = fleet;
    for (const form of document.querySelectorAll<HTMLFormElement>("#actions form")) {
      form.addEventListener("submit", (event) => {
        event.preventDefault();
        this.#submit(form, event.submitter);
      });
    }
  }

  onReached(reached: Reached): void {
    this.#shows.get(reached.request)?.(reached);
  }

  #submit(form: HTMLFormElement, button: HTMLElement | null): void {
    const action = button?.dataset.action ?? "";
    const output = form.querySelector("output");
    const { ask, done } = actions[action] ?? {};
    if (output === null || done === undefined) return;

    const fields: Record<string, unknown> = {};
    for (const [name, value] of new FormData(form, button)) fields[name] = String(value).trim();
    const target = String(Object.values(fields)[0]);
    if (ask !== undefined && !confirm(ask(target))) return;

    if (action === "publish") {
      fields.payload = readObject(String(fields.payload));
      if (fields.payload === undefined) {
        show(output, 'The payload is not JSON for an object, such as {"body": "Hello"}.', "bad");
        return;
      }
    }

    const request = crypto.getRandomValues(new Uint32Array(2)).join("-");
    const missing = new Set(this.#fleet.nodes.keys());
    let total = 0;
    this.#shows.set(request, ({ node, clients }) => {
      missing.delete(node);
      total += clients;
      const unanswered = missing.size > 0 ? ` No answer yet from ${[...missing].join(", ")}.` : "";
      show(output, `${done(target, total)}${unanswered}`);
    });

    const fail = (text: string) => show(output, text, "bad");
    show(output, "…");
    this.#view()
      ?.push(action, { ...fields, request })
      .receive("ok", () => {
        // The other actions end when the nodes have told whom they reached.
        if ("node" in fields) show(output, done(target, 0));
      })
      .receive("error", ({ reason }) => fail(`Refused: ${reason}.`))
      .receive("timeout", () => fail("No response. The action may or may not have completed."));
  }
}

/** Undefined: the text isn't a JSON object. */
function readObject(text: string): object | undefined {
  try {
    const value: unknown = JSON.parse(text);
    return typeof value === "object" && value !== null && !Array.isArray(value) ? value : undefined;
  } catch {
    return undefined; // The form shows an example.
  }
}

function show(output: HTMLOutputElement, text: string, className = ""): void {
  Object.assign(output, { textContent: text, className });
}
