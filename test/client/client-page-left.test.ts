import { it, onTestFinished, vi } from "vitest";
import { connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { deferred, until } from "../support/wait.js";

const start = useEndpoints();

/** A page that polls. Its push `last` waits, because the request with `first` is unanswered. */
async function openPage() {
  const events: string[] = [];
  const log = channel()
    .join()
    .onOther((_ch, event) => void events.push(event));
  const mount = { socket: socket().channel("log", log), websocket: false, longpoll: true } as const;
  const { port } = await start({ sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64) });

  const page = new EventTarget();
  const navigation = new AbortController();
  const firstPost = deferred();
  const realFetch = fetch;
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("document", { hidden: true });
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    const response = await realFetch(url, init.keepalive ? init : { ...init, signal: navigation.signal });
    if (!String(init.body).includes('"first"')) return response;

    events.push("answer withheld");
    await firstPost.promise;
    throw new TypeError("Failed to fetch");
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  onTestFinished(firstPost.resolve);

  const client = connect(`ws://127.0.0.1:${port}/socket`, { longPollFallbackMs: 1_000 });
  onTestFinished(() => client.disconnect());
  const handle = client.channel("log");
  await handle.join();
  void handle.push("first");
  await until(() => events.includes("answer withheld"), "the first push has arrived");
  void handle.push("last");

  return {
    client,
    abortPoll: () => navigation.abort(),
    abortPost: firstPost.resolve,
    hide: () => page.dispatchEvent(new Event("pagehide")),
    untilLastArrives: () => until(() => events.includes("last"), "the last push has arrived"),
  };
}

it("a page posts its last pushes if the poll is aborted long before `pagehide`, as in Firefox", async () => {
  const { client, abortPoll, hide, untilLastArrives } = await openPage();

  abortPoll();
  await until(() => client.status === "connecting", "the session has ended");
  hide();

  await untilLastArrives();
});

it("a page posts its last pushes if a post is aborted in the turn of `pagehide`, as in Chromium", async () => {
  const { abortPost, hide, untilLastArrives } = await openPage();

  abortPost();
  await new Promise(process.nextTick);
  hide();

  await untilLastArrives();
});
