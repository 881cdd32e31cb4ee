import { expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { deferred, until } from "../support/wait.js";

const start = useEndpoints();

/** A page that polls. Its push `last` waits, because the request with `first` is unanswered. */
async function openPage(firstPayload = {}) {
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
  const posted: string[] = [];
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("document", { hidden: true });
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    if (init.body) posted.push(String(init.body));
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
  void handle.push("first", firstPayload);
  await until(() => events.includes("answer withheld"), "the first push has arrived");
  void handle.push("last");

  return {
    client,
    posted,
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

it.each(["is still under way", "has been aborted"])(
  "a page posts nothing behind a request that ends with the page and %s",
  async (fate) => {
    const { abortPost, hide, posted } = await openPage({ paste: "x".repeat(10_000) });

    if (fate === "has been aborted") abortPost();
    await new Promise(process.nextTick);
    hide();

    expect(posted.filter((body) => body.includes('"last"'))).toEqual([]);
  },
);
