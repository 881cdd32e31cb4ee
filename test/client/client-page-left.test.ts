import { it, onTestFinished, vi } from "vitest";
import { connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { deferred, until } from "../support/wait.js";

const start = useEndpoints();

it("a page that is left posts its last pushes, even if the browser has aborted the poll before", async () => {
  const events: string[] = [];
  const log = channel()
    .join()
    .onOther((_ch, event) => void events.push(event));
  const mount = { socket: socket().channel("log", log), websocket: false, longpoll: true } as const;
  const { port } = await start({ sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64) });

  const page = new EventTarget();
  const navigation = new AbortController();
  const slowAnswer = deferred();
  const realFetch = fetch;
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("document", { hidden: true });
  vi.stubGlobal("fetch", async (url: string, init: RequestInit) => {
    const response = await realFetch(url, init.keepalive ? init : { ...init, signal: navigation.signal });
    if (String(init.body).includes('"first"')) await slowAnswer.promise;
    return response;
  });
  onTestFinished(() => void vi.unstubAllGlobals());
  onTestFinished(slowAnswer.resolve);

  const client = connect(`ws://127.0.0.1:${port}/socket`, { longPollFallbackMs: 1_000 });
  onTestFinished(() => client.disconnect());
  const handle = client.channel("log");
  await handle.join();
  void handle.push("first");
  await until(() => events.includes("first"), "the first push has arrived");
  void handle.push("last");

  navigation.abort();
  await until(() => client.status === "connecting", "the session has ended");
  page.dispatchEvent(new Event("pagehide"));

  await until(() => events.includes("last"), "the last push has arrived");
});
