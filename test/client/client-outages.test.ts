/** One client's pushes keep their order through an outage that is longer than a node waits, also if the client misses the failures. */

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { type AnyChannel, channel, SimurghError, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";
import { speedUpTime } from "../support/fast-time.js";
import { storeWithAppend } from "../support/history/faulty-history.js";
import { lasting } from "../support/lasting.js";
import { slowTest } from "../support/rounds.js";
import { unreliableStore } from "../support/stores/unreliable-store.js";
import { deferred, until } from "../support/wait.js";

const start = useEndpoints();
const text = z.object({ text: z.string() });

interface Lists {
  "list:*": {
    state: { texts: string[] };
    push: Record<"add" | "relay" | "slow", (payload: { text: string }) => void>;
  };
}

describe("the pushes of a client in a room", () => {
  const list = channel()
    .state(() => ({ texts: [] as string[] }))
    .join(() => {})
    .action("add", text, (room, { text }) => void room.state.texts.push(text))
    .on("relay", text, (ch, payload) => ch.call("add", payload));

  async function open(room: AnyChannel = list) {
    const { store, control } = unreliableStore();
    // The tests give channels of several types.
    const sockets = { "/socket": socket().channel("list:*", room as never) };
    const { port } = await start({ sockets, store, rooms: { timeoutMs: 300 } });

    const tapped = tappedClient<Lists>(port);
    const handle = tapped.client.channel("list:1");
    await handle.join();
    return { ...tapped, handle, store: control };
  }

  const pairs = [
    ["add", "add"],
    ["add", "relay"],
    ["relay", "add"],
    ["relay", "relay"],
  ] as const;

  it.each(pairs)("keep their order if the failure of %s is lost, and %s follows", async (one, other) => {
    const { handle, store, down, cut } = await open();
    store.isAway = true;
    down.hold();

    const first = handle.push(one, { text: "first" });
    await until(() => down.count("store unavailable") === 1, "the node has given up");
    store.isAway = false;

    const framesBefore = down.frames.length;
    const second = handle.push(other, { text: "second" });
    await until(() => down.frames.length > framesBefore, "the node has reacted");
    cut();

    await Promise.all([first, second]);
    expect(handle.state?.texts).toEqual(["first", "second"]);
  });

  it.each(pairs)("both succeed if %s fails while %s waits behind it", async (one, other) => {
    const { handle, store, down } = await open();
    store.isAway = true;

    const pushes = [handle.push(one, { text: "first" }), handle.push(other, { text: "second" })];
    await until(() => down.count("store unavailable") > 0, "the node has given up");
    store.isAway = false;

    await Promise.all(pushes);
    expect(handle.state?.texts).toEqual(["first", "second"]);
  });

  it("leave the channel joined if the client retries at once", async () => {
    const { handle, store, up, down } = await open();
    store.isAway = true;

    const first = handle.push("relay", { text: "first" });
    await until(() => down.count("store unavailable") === 2, "the node has given up twice");
    store.isAway = false;
    await first;
    await handle.push("add", { text: "second" });

    expect(up.count("phx_join")).toBe(1);
  });

  it("go on after one that the client has given up, also while terminate is slow", async () => {
    const terminated = deferred();
    const { handle, store, down } = await open(list.terminate(() => terminated.promise));
    store.isAway = true;

    await expect(handle.push("add", { text: "lost" }, { timeoutMs: 50 })).rejects.toThrow("timeout");
    await until(() => down.count("store unavailable") === 1, "the node has given up");
    store.isAway = false;

    const pushes = [handle.push("add", { text: "first" }), handle.push("add", { text: "second" })];
    await lasting(20);
    pushes.push(handle.push("add", { text: "third" }));
    await until(() => down.count("unmatched topic") > 0 || handle.state?.texts.length, "the node answers");
    terminated.resolve();

    await Promise.all(pushes);
    expect(handle.state?.texts).toEqual(["first", "second", "third"]);
  });

  slowTest("wait for a first state that takes 12 s to load", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"], shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());

    const [loading, loaded] = [deferred(), deferred()];
    const slow = channel()
      .state(async () => {
        loading.resolve();
        await loaded.promise;
        return { texts: [] as string[] };
      })
      .join(() => {})
      .action("add", text, (room, { text }) => void room.state.texts.push(text));
    const { port } = await start({ sockets: { "/socket": socket().channel("list:*", slow) } });

    const handle = tappedClient<Lists>(port).client.channel("list:1");
    void handle.join();
    const early = handle.push("add", { text: "early" });
    await loading.promise;

    for (let second = 0; second < 12; second++) {
      await lasting(20);
      vi.advanceTimersByTime(1_000);
    }
    loaded.resolve();

    await early;
    expect(handle.state?.texts).toEqual(["early"]);
  });

  it("keep their order through a rejoin", async () => {
    const firstRun = deferred();
    let runs = 0;
    const slow = list.on("slow", text, async (ch, payload) => {
      if (runs++ === 0) await firstRun.promise;
      return ch.call("add", payload);
    });
    const { handle, cut } = await open(slow);

    const first = handle.push("slow", { text: "first" });
    await handle.rejoin();
    await handle.push("add", { text: "second" });
    firstRun.resolve();
    cut();

    await first;
    expect(handle.state?.texts).toEqual(["first", "second"]);
  });
});

describe("the pushes of a client in a topic with history", () => {
  /** An engine whose history can be away. `fail` ends the wait of all messages, as the stores do. */
  function unreliableHistory() {
    const waiting: ((cause: Error) => void)[] = [];
    const control = {
      isAway: false,
      waiting,
      fail(code: "history_timeout" | "history_refused") {
        for (const reject of waiting.splice(0)) reject(new SimurghError(code, "no answer"));
      },
    };

    const store = storeWithAppend((append) =>
      control.isAway ? new Promise((_resolve, reject) => waiting.push(reject)) : append(),
    );
    return { store, control };
  }

  async function open() {
    const saved = deferred();
    const chat = channel<{ said: { text: string }; typing: object }>()
      .history("said")
      .join(() => {})
      .on("say", text, (ch, payload) => ch.broadcast("said", payload))
      .on("typing", (ch) => ch.broadcast("typing", {}))
      .on("save", text, async (ch, payload) => {
        ch.push("typing", {});
        await saved.promise;
        ch.broadcast("said", payload);
      });

    const app = socket().channel("chat:*", chat);
    const { store, control } = unreliableHistory();
    const { port, endpoint } = await start({ sockets: { "/socket": app }, store });

    const tapped = tappedClient<typeof app>(port);
    const handle = tapped.client.channel("chat:1");
    await handle.join();
    await handle.push("typing");

    control.isAway = true;
    const first = handle.push("say", { text: "first" }, { timeoutMs: 3_000 });
    await until(() => control.waiting.length === 1, "the message waits for the history");

    const kept = async () =>
      (await endpoint.history("chat:1")).messages.map(({ payload }) => Object(payload).text);
    return { ...tapped, handle, history: control, first, saved, kept };
  }

  it("are retried in order, although a push without history has succeeded between them", async () => {
    const { handle, history, first, kept, up } = await open();
    const second = handle.push("say", { text: "second" });
    await handle.push("typing");

    history.isAway = false;
    history.fail("history_timeout");

    await Promise.all([first, second]);
    expect(await kept()).toEqual(["first", "second"]);
    expect(up.count("phx_join")).toBe(1);
  });

  it("keep their order if the failure is lost", async () => {
    const { handle, history, first, kept, down, cut } = await open();
    down.hold();
    history.isAway = false;
    history.fail("history_timeout");
    await until(() => down.count("broadcast not kept") === 1, "the node has given up");

    const framesBefore = down.frames.length;
    const second = handle.push("say", { text: "second" });
    await until(() => down.frames.length > framesBefore, "the node has reacted");
    cut();

    await Promise.all([first, second]);
    expect(await kept()).toEqual(["first", "second"]);
  });

  it("keep their order if a later handler is already running", async () => {
    const { handle, history, first, kept, down, saved } = await open();
    const typingBefore = down.count('"typing"');
    const second = handle.push("save", { text: "second" });
    await until(() => down.count('"typing"') > typingBefore, "the handler runs");

    history.isAway = false;
    history.fail("history_timeout");
    await until(() => down.count("broadcast not kept") === 1, "the node has given up");
    saved.resolve();

    await Promise.all([first, second]);
    expect(await kept()).toEqual(["first", "second"]);
  });

  it("fail with broadcast not kept when their own time is over", async () => {
    speedUpTime(5);
    const { history, first } = await open();

    history.fail("history_timeout");
    await until(() => history.waiting.length === 1, "the retry waits for the history");
    await expect(first).rejects.toMatchObject({ reason: "broadcast not kept", code: "broadcast_not_kept" });
  });

  it("are not retried after a refusal, and the next one is kept", async () => {
    const { handle, history, first, kept, up } = await open();

    history.isAway = false;
    history.fail("history_refused");
    await expect(first).rejects.toMatchObject({ response: { reason: "broadcast not kept" } });
    await handle.push("say", { text: "second" });

    expect(await kept()).toEqual(["second"]);
    expect(up.count("phx_join")).toBe(1);
  });
});
