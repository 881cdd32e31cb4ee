import { describe, expect, it, onTestFinished, vi } from "vitest";
import { socket } from "../../src/index.js";
import { createPublisher, type PublisherOptions } from "../../src/publisher.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { expectDocumented } from "../support/manual/api-document.js";
import { auction, counter } from "../support/rooms/room-apps.js";
import { unreliableStore } from "../support/stores/unreliable-store.js";

const key = "key-of-at-least-20-bytes";
const otherKey = "another-key-of-20-bytes";
const readingKey = "a-key-that-only-reads-rooms";

const app = socket({ connect: () => ({ name: "a client" }) })
  .channel("auction:*", auction)
  .channel("counter:*", counter);

describe("rooms in the HTTP API", () => {
  const start = useEndpoints();

  async function open(timeoutMs = 8_000) {
    const { store, control } = unreliableStore();
    const api = { keys: [key, otherKey, { key: readingKey, actions: ["state" as const] }] };
    const { port } = await start({ sockets: { "/socket": app }, api, store, rooms: { timeoutMs } });
    const url = `http://127.0.0.1:${port}/api`;

    /** Returns the status with the code of the error, or with the body. */
    async function request(path: string, sent?: object, bearer = key) {
      const method = sent ? "POST" : "GET";
      const body = sent ? JSON.stringify(sent) : null;
      const response = await fetch(`${url}/${path}`, {
        method,
        body,
        headers: { authorization: `Bearer ${bearer}` },
      });

      const received = await response.json();
      expectDocumented({ method, path, sent, status: response.status, received });
      return [response.status, Object(received).error ?? received];
    }

    const publisher = (options?: Partial<PublisherOptions>) =>
      createPublisher<typeof app>({ url, key, ...options });
    return { request, publisher, store: control };
  }

  it("calls an action with assigns, and reads the state", async () => {
    const { request } = await open();
    const bid = { action: "bid", payload: { amount: 5 }, assigns: { name: "Ada" } };

    expect(await request("state/auction:1")).toEqual([404, "no_room"]);
    expect(await request("call/auction:1", bid)).toEqual([200, { status: "ok", response: { amount: 5 } }]);
    expect(await request("call/auction:1", bid)).toEqual([
      200,
      { status: "error", response: { reason: "too low" } },
    ]);
    expect(await request("state/auction:1")).toEqual([
      200,
      { state: { amount: 5, by: "Ada", isOpen: true } },
    ]);
  });

  it("limits a call to a new or an existing room", async () => {
    const { request, publisher } = await open();
    const room = publisher().room("auction:1");
    const bid = (only: "new" | "existing") =>
      room.call("bid", { amount: 5 }, { assigns: { name: "Ada" }, only });

    expect((await bid("existing")).response).toEqual({ reason: "room not found" });
    expect((await bid("new")).response).toEqual({ amount: 5 });
    expect((await bid("new")).response).toEqual({ reason: "room exists" });
    expect(await request("call/counter:1", { action: "add", only: true })).toEqual([400, "invalid_body"]);
  });

  it("names what is wrong with a request", async () => {
    const { request } = await open();

    expect(await request("call", { action: "add" })).toEqual([404, "not_found"]);
    expect(await request("call/chat:1", { action: "add" })).toEqual([400, "room_unknown"]);
    expect(await request("call/counter:1", {})).toEqual([400, "invalid_body"]);
    expect(await request("call/counter:1", { action: "add", assigns: 1 })).toEqual([400, "invalid_body"]);
    expect(await request("call/counter:1", { action: "typo" })).toEqual([404, "no_action"]);
    expect(await request("call/counter:1", { action: "add" }, readingKey)).toEqual([403, "forbidden"]);
    expect(await request("state/counter:1", undefined, readingKey)).toEqual([404, "no_room"]);
    expect(await request("call/counter:1", { action: "tick" })).toMatchObject([
      200,
      { response: { reason: "invalid payload" } },
    ]);
  });

  it("answers 503 while the store is away", async () => {
    const { request, store } = await open(200);
    store.isAway = true;

    expect(await request("call/counter:1", { action: "add" })).toEqual([503, "room_unavailable"]);
    expect(await request("state/counter:1")).toEqual([503, "room_unavailable"]);
    store.isAway = false;
  });

  it("counts a call of the publisher once if its response is lost", async () => {
    const { publisher } = await open();
    let attempts = 0;
    const losesFirstResponse = async (url: string, init: RequestInit) => {
      const response = await fetch(url, init);
      if (++attempts === 1) throw new Error("lost");
      return response;
    };

    const reply = await publisher({ fetch: losesFirstResponse }).room("counter:a/b").call("add");

    expect([attempts, reply]).toEqual([2, { status: "ok", response: { count: 1 } }]);
    expect(await publisher().room("counter:a/b").state()).toMatchObject({ count: 1 });
    expect(await publisher().room("counter:other").state()).toBeUndefined();
  });

  it("counts calls with the same id once for each key", async () => {
    const { publisher } = await open();
    const add = async (bearer: string, id: string) =>
      (await publisher({ key: bearer }).room("counter:1").call("add", {}, { id })).response;

    const replies = [
      await add(key, "job 1"),
      await add(key, "job 2"),
      await add(key, "job 1"),
      await add(otherKey, "job 1"),
    ];

    expect(replies).toEqual([{ count: 1 }, { count: 2 }, { count: 1 }, { count: 3 }]);
  });

  it("does not repeat a call that the room may have forgotten", async () => {
    const { publisher } = await open();
    const { now } = Date;
    const failsLate = vi.fn(async () => {
      const clock = vi.spyOn(Date, "now").mockImplementation(() => now() + 100_000);
      onTestFinished(() => clock.mockRestore());
      throw new Error("lost");
    });

    await expect(publisher({ fetch: failsLate }).room("counter:1").call("add")).rejects.toThrow(
      "unreachable",
    );
    expect(failsLate).toHaveBeenCalledOnce();
  });
});
