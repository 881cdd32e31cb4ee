/** Runs in the browser: the page of `board-app.mjs`. The tests use its globals. */
import { connect, indexedDb } from "../../src/client.js";
import { asksBeforeLeaving, heldLocks, keptRows } from "./page-probes.js";

interface Board {
  readonly cards: readonly string[];
}

/** What all pages of the site have been told. Each report has its own key, because tabs write concurrently. */
const reports = () => Object.values(localStorage).map((report) => JSON.parse(report));
const report = (what: object) => localStorage.setItem(crypto.randomUUID(), JSON.stringify(what));

const client = connect(`ws://${location.host}/socket`, { params: { user: "ada" }, user: () => "ada" });
const board = client.channel("board", {
  keep: indexedDb({ onError: ({ message }) => report({ message }) }),
  optimistic: {
    add: (state, payload) => ({ cards: [...(state as Board).cards, (payload as { title: string }).title] }),
  },
  onRefused: ({ event, payload, error }) =>
    report({ event, payload, response: error.response, mayHaveRun: error.mayHaveRun }),
});

/** The cards of each state that this page has shown. */
const shown: Board["cards"][] = [];
board.onState((state) => shown.push((state as Board).cards));
void board.join();
void navigator.serviceWorker.register("/worker.js");

Object.assign(globalThis, {
  client,
  board,
  shown,
  reports,
  asksBeforeLeaving,
  heldLocks,
  keptRows,
  add(titles: readonly string[]): void {
    for (const title of titles) void board.push("add", { title });
  },
  pageId: crypto.randomUUID(),
});
