import { describe, expect, it } from "vitest";
import { allActions } from "../../src/http-api/caller.js";
import { socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { expectDocumented } from "../support/manual/api-document.js";
import { blankInputs } from "../support/rooms/blank-inputs.js";
import { auction } from "../support/rooms/room-apps.js";
import { unreliableStore } from "../support/stores/unreliable-store.js";

const keys = {
  operator: "the-key-of-the-operator",
  plain: "a-key-with-default-actions",
  reader: "a-key-that-only-lists-rooms",
  tenant: "a-key-for-auctions-of-a",
  user: "the-token-of-a-user",
};

const line = (topic: string, state: object = {}) => `${JSON.stringify({ topic, state })}\n`;

const requests: [string, (object | string)?][] = [
  ["list"],
  ["show/auction:b1"],
  ["export"],
  ["import", line("auction:b2")],
  ["set/auction:b1", { state: {} }],
  ["erase/auction:b1", ""],
  ["retry", { pattern: "auction:*" }],
  ["resolve", { pattern: "auction:*", choice: "give-up" }],
];

describe("stored rooms in the HTTP API", () => {
  const start = useEndpoints();

  async function open() {
    const { store, control } = unreliableStore();
    const { port } = await start({
      sockets: { "/socket": socket({ connect: () => ({ name: "" }) }).channel("auction:*", auction) },
      store,
      api: {
        keys: [
          keys.plain,
          { key: keys.operator, actions: allActions },
          { key: keys.reader, actions: ["rooms/list"] },
          { key: keys.tenant, actions: allActions, topics: ["auction:a*"] },
        ],
        authorize: () => ({ anonymous: true, actions: allActions, topics: ["*"] }),
      },
    });

    /** Returns the status with the code of the error, or with the body. */
    async function request(command: string, sent?: object | string, bearer = keys.operator) {
      const [method, path] = [sent === undefined ? "GET" : "POST", `rooms/${command}`];
      const text = typeof sent === "object" ? JSON.stringify(sent) : (sent ?? null);
      const body = Buffer.isBuffer(sent) ? new Uint8Array(sent) : text;
      const headers = { authorization: `Bearer ${bearer}` };
      const response = await fetch(`http://127.0.0.1:${port}/api/${path}`, { method, body, headers });

      const received = await response.json();
      expectDocumented({ method, path, sent, status: response.status, received });
      return [response.status, Object(received).error ?? received];
    }

    await request("import", line("auction:a1") + line("auction:b1"));
    return { request, store: control };
  }

  it("sets, exports, erases and restores a room that is larger than other bodies", async () => {
    const { request } = await open();
    const state = { text: "x".repeat(1_000_000) };

    expect(await request("set/auction:a1", { state, ifRevision: 1 })).toEqual([200, { revision: 2 }]);
    expect(await request("set/auction:a1", { state, ifRevision: 1 })).toEqual([409, "room_changed"]);
    const [, { lines }] = await request("export?pattern=auction:a*");

    expect(await request("erase?topic=auction:a1", "")).toEqual([200, { hadRoom: true }]);
    expect(await request("show/auction:a1")).toEqual([404, "room_not_found"]);

    expect(await request("import?replace=true", `${lines}{`)).toMatchObject([
      422,
      { imported: 1, failures: [{ line: 2 }] },
    ]);
    expect(await request("show/auction:a1")).toMatchObject([200, { state }]);
    expect(await request("list?limit=x")).toEqual([400, "room_input_invalid"]);
  });

  it.each(Object.entries(blankInputs))("refuses to import %s", async (_input, bytes) => {
    const { request } = await open();

    for (const query of ["", "?replace=true", "?pattern=auction:*"])
      expect(await request(`import${query}`, bytes)).toEqual([400, "room_input_invalid"]);
  });

  it("imports a page without rooms, alone or among others", async () => {
    const { request } = await open();
    const [, empty] = await request("export?pattern=auction:none*");
    const [, full] = await request("export");

    expect(await request("import", empty.lines)).toMatchObject([200, { imported: 0, skipped: 0, failed: 0 }]);
    expect(await request("import", empty.lines + full.lines + empty.lines)).toMatchObject([
      200,
      { skipped: 2 },
    ]);
  });

  it("refuses to set a number that it would round", async () => {
    const { request } = await open();

    expect(await request("set/auction:a1", '{"state":[1234567890123456789]}')).toEqual([
      400,
      "room_input_invalid",
    ]);
    expect(await request("show/auction:a1")).toMatchObject([200, { revision: 1 }]);
  });

  it("lists idle rooms", async () => {
    const { request } = await open();

    expect(await request("list?idleForMs=60000")).toMatchObject([200, { rooms: [] }]);
    expect(await request("list?idleForMs=30d")).toEqual([400, "room_input_invalid"]);
  });

  it.each(requests)("allows %s only to a key that names it and its topics", async (command, sent) => {
    const { request, store } = await open();
    const statusFor = async (bearer: string) => (await request(command, sent, bearer))[0];

    for (const bearer of [keys.plain, keys.tenant, keys.user]) expect(await statusFor(bearer)).toBe(403);
    expect(await statusFor(keys.reader)).toBe(command === "list" ? 200 : 403);
    expect(await statusFor(keys.operator)).toBe(200);

    store.isAway = true;
    expect(await request(command, sent)).toEqual([503, "room_unavailable"]);
  });

  it("keeps a key with topics within them", async () => {
    const { request } = await open();
    const both = line("auction:a2") + line("auction:b2");

    expect(await request("import?pattern=auction:a*", both, keys.tenant)).toMatchObject([
      200,
      { imported: 1 },
    ]);
    expect((await request("list?pattern=auction:a*", undefined, keys.tenant))[1].rooms).toHaveLength(2);
    expect((await request("list"))[1].rooms).toHaveLength(3);
  });
});
