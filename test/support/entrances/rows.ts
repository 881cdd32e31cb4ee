/** Checks the rules that SECURITY.md gives for each entrance. */

import type pg from "pg";
import { expect } from "vitest";
import { FOLLOW_PREFIX, VIEW_TOPIC } from "../../../src/dashboard/protocol.js";
import { until } from "../wait.js";
import {
  apiKey,
  DISCREET,
  frameBytesMax,
  limits,
  NO_PAST,
  type Node,
  SEATED,
  STATEFUL,
  stateBytesMax,
  type Transport,
  tokenOf,
} from "./cluster.js";
import type { Visitor } from "./visitor.js";

/** What a check works with. Ada uses node `one`, and Bob node `two`. Their names and the room are new for each check. */
export interface Scene {
  readonly one: Node;
  readonly two: Node;
  readonly ada: string;
  readonly bob: string;
  /** A topic in which both may join, and push `say` and `whisper`. */
  readonly room: string;
  /** The owner of the database whose outbox the nodes read. */
  readonly database: pg.Client;
}

type Check = (scene: Scene) => Promise<void>;

export type Rule = "Who" | "Topics" | "Events" | "`intercept`" | "Rates" | "Sizes" | "Revocation";

type Row = Readonly<Partial<Record<Rule, Check>>>;

const unauthorized = { status: "error", response: { reason: "unauthorized" } };
const large = (bytes: number) => ({ text: "x".repeat(bytes) });

async function enter(node: Node, user: string, topic: string, transport?: Transport): Promise<Visitor> {
  const visitor = await node.connect(tokenOf(user), transport);
  expect(await visitor.join(topic)).toMatchObject({ status: "ok" });
  return visitor;
}

/** The texts that a visitor has received, once everything that `sender` has sent until now has arrived. */
async function textsOf(visitor: Visitor, topic: string, sender: Node): Promise<unknown[]> {
  const mark = Math.random();
  sender.endpoint.broadcast(topic, "say", { mark });
  await visitor.receive("say", (payload) => payload.mark === mark);
  return visitor.texts(topic);
}

/** Checks that a whisper to Ada, which `send` passes to node `two`, reaches her and not Bob. */
async function expectIntercepted(
  { one, two, ada, bob, room }: Scene,
  send: (whisper: object) => Promise<unknown>,
) {
  const [adas, bobs] = [await enter(one, ada, room), await enter(two, bob, room)];

  await send({ to: ada, text: "psst" });

  await adas.receive("whisper");
  expect(await textsOf(bobs, room, two)).toEqual([]);
}

/** Repeats an action until it is refused. The bound leaves time for the limit to fill up a little on a busy machine. */
async function expectRefusedSoon(burst: number, isRefused: () => Promise<boolean>): Promise<void> {
  let count = 0;
  while (count < 2 * burst + 30 && !(await isRefused())) count++;
  expect(count).toBeLessThan(2 * burst + 30);
}

/** Revokes Bob at Ada's node, and waits until his node refuses a request. */
async function expectRequestRevoked({ one, two, ada, bob }: Scene, path: string, body?: object) {
  const token = tokenOf(bob);
  expect((await two.request(token, path, body)).status).toBeLessThan(300);

  one.endpoint.revoke({ user: bob });

  await until(async () => (await two.request(token, path, body)).status === 401, "Bob is refused", 10_000);
  expect((await two.request(tokenOf(ada), path, body)).status).toBeLessThan(300);
}

function socketRow(transport: Transport): Row {
  return {
    async Who({ two, bob }) {
      await expect(two.connect(`${tokenOf(bob)}x`, transport)).rejects.toThrow(/401|403/);
      await expect(two.connect(tokenOf(bob, { exp: 1 }), transport)).rejects.toThrow(/401|403/);
    },

    async Topics({ two, ada, bob }) {
      for (const name of [bob, "a*", "*", "b*b"]) {
        const visitor = await two.connect(tokenOf(name), transport);
        expect(await visitor.join(`user:${ada}`)).toEqual(unauthorized);
        expect(await visitor.join(`user:${name}`)).toMatchObject({ status: "ok" });
      }
    },

    async Events({ one, two, ada, bob, room }) {
      const open = `room:open:${room}`;
      const [adas, bobs] = [await enter(one, ada, open), await enter(two, bob, room, transport)];
      await bobs.join(open);

      expect(await bobs.push(room, "shout")).toEqual(unauthorized);
      for (const event of ["phx_close", "phx_error", "presence_diff", "presence_state", "history"]) {
        const answer = await bobs.push(open, event, { text: event }, `once:${event}`);
        expect(answer.status, event).toBe("error");
        await bobs.join(open);
      }
      await bobs.push(open, "shout", { text: "shout" });

      await adas.receive("shout");
      expect(adas.texts(open)).toEqual(["shout"]);
    },

    async "`intercept`"({ one, two, ada, bob, room }) {
      const [adas, bobs] = [await enter(one, ada, room, transport), await enter(two, bob, room, transport)];

      await adas.push(room, "whisper", { to: ada, text: "psst" });

      expect(await textsOf(adas, room, one)).toEqual(["psst"]);
      expect(await textsOf(bobs, room, one)).toEqual([]);
    },

    async Rates({ two, ada, bob, room }) {
      const [adas, bobs] = [await enter(two, ada, room, transport), await enter(two, bob, room, transport)];

      const isLimited = async () => (await bobs.push(room, "say")).response.reason === "rate limited";
      await expectRefusedSoon(limits.messagesBurstMax, isLimited);

      expect(await adas.push(room, "say")).toMatchObject({ status: "ok" });
    },

    async Sizes({ one, two, ada, bob, room }) {
      const [adas, bobs] = [await enter(one, ada, room), await enter(two, bob, room, transport)];

      await bobs.send(room, "say", large(frameBytesMax));

      expect(await bobs.closed()).toBe(transport === "websocket" ? 1009 : 400);
      expect(await textsOf(adas, room, two)).toEqual([]);
    },

    async Revocation({ one, two, ada, bob, room }) {
      const [adas, bobs] = [await enter(two, ada, room, transport), await enter(two, bob, room, transport)];

      one.endpoint.revoke({ user: bob });

      await bobs.closed();
      await expect(two.connect(tokenOf(bob), transport)).rejects.toThrow(/401|403/);
      expect(await adas.push(room, "say")).toMatchObject({ status: "ok" });
    },
  };
}

const apiWithKey: Row = {
  async Who({ two, room }) {
    expect(await two.post(`${apiKey}x`, room, "say")).toBe(401);
    expect(await two.post(apiKey, room, "say")).toBe(202);
  },

  async Topics({ two, ada }) {
    expect(await two.post(apiKey, `user:${ada}`, "say")).toBe(403);
    expect(await two.request(apiKey, `history/user:${ada}`)).toMatchObject({ status: 403 });
  },

  async Events({ two, room }) {
    expect(await two.post(apiKey, room, "shout")).toBe(403);
    expect(await two.post(apiKey, room, "phx_close")).toBe(400);
  },

  async "`intercept`"(scene) {
    const { two, room } = scene;
    await expectIntercepted(scene, (whisper) => two.post(apiKey, room, "whisper", whisper));

    expect((await two.request(apiKey, `history/${room}`)).body.messages[0]).toMatchObject({
      event: "whisper",
    });
  },

  async Rates({ two, room }) {
    const messages = Array(100).fill({ topic: room, event: "say", payload: {} });
    for (const _ of [1, 2])
      expect(await two.request(apiKey, "broadcast", { messages })).toMatchObject({ status: 202 });
  },

  async Sizes({ two, room }) {
    expect(await two.post(apiKey, room, "say", large(frameBytesMax))).toBe(202);
    expect(await two.post(apiKey, room, "say", large(1_000_000))).toBe(413);
  },
};

const apiWithToken: Row = {
  async Who({ two, bob, room }) {
    expect(await two.post(`${tokenOf(bob)}x`, room, "say")).toBe(401);
    expect(await two.post(tokenOf(bob, { exp: 1 }), room, "say")).toBe(401);
  },

  async Topics({ two, ada, bob }) {
    for (const name of [bob, "a*", "*", "b*b"]) {
      expect(await two.post(tokenOf(name), `user:${ada}`, "say"), name).toBe(403);
      expect(await two.post(tokenOf(name), `user:${name}`, "say"), name).toBe(202);
    }
  },

  async Events({ two, bob, room }) {
    for (const event of ["shout", "presence_state", "disconnect"]) {
      expect(await two.post(tokenOf(bob), room, event), event).toBe(403);
    }
    expect(await two.post(tokenOf(bob), room, "phx_close")).toBe(400);
  },

  async "`intercept`"(scene) {
    const { two, bob, room } = scene;
    await expectIntercepted(scene, (whisper) => two.post(tokenOf(bob), room, "whisper", whisper));
  },

  async Rates({ two, ada, bob, room }) {
    const messages = Array(100).fill({ topic: room, event: "say", payload: {} });
    expect(await two.request(tokenOf(bob), "broadcast", { messages })).toMatchObject({ status: 202 });

    // A new token does not help him.
    expect(await two.request(tokenOf(bob), "broadcast", { messages })).toMatchObject({
      status: 429,
      headers: { "retry-after": expect.stringMatching(/^[1-9]\d*$/) },
      body: { error: "rate_limited" },
    });
    expect(await two.post(tokenOf(ada), room, "say")).toBe(202);
  },

  async Sizes({ two, bob, room }) {
    expect(await two.post(tokenOf(bob), room, "say", large(frameBytesMax))).toBe(413);
  },

  Revocation: (scene) =>
    expectRequestRevoked(scene, "broadcast", {
      messages: [{ topic: scene.room, event: "say", payload: {} }],
    }),
};

/** What Bob reads of the past in each of the three ways: with a join, with a later request, and through the API. */
async function pastOf({ two, bob }: Scene, topic: string): Promise<unknown[][]> {
  const joining = await two.connect(tokenOf(bob));
  await joining.join(topic, { since: "-50" });

  const asking = await two.connect(tokenOf(bob));
  await asking.introduce("bobs");
  await asking.join(topic);
  const ref = await asking.send(topic, "phx_history", { since: "-50" });
  await asking.receive("phx_history", (notice) => notice.for === ref);

  const { body } = await two.request(tokenOf(bob), `history/${topic}`);
  const requested = body.messages.map(({ payload }: { payload: { text: string } }) => payload.text);
  return [await textsOf(joining, topic, two), await textsOf(asking, topic, two), requested];
}

const history: Row = {
  async Who(scene) {
    const { two, room } = scene;
    const closed = NO_PAST + room;
    for (const topic of [room, closed]) await two.post(apiKey, topic, "say", { text: "before" });

    expect(await pastOf(scene, room)).toEqual([["before"], ["before"], ["before"]]);
    expect(await pastOf(scene, closed)).toEqual([[], [], []]);
  },

  async Topics({ two, ada, bob }) {
    const bobs = await two.connect(tokenOf(bob));
    await bobs.introduce("bobs");

    expect(await bobs.join(`user:${ada}`, { since: "-50" })).toEqual(unauthorized);
    expect(await bobs.push(`user:${ada}`, "phx_history", { since: "-50" })).toMatchObject({
      status: "error",
    });
    expect(await two.request(tokenOf("a*"), `history/user:${ada}`)).toMatchObject({ status: 403 });
  },

  async Events(scene) {
    const { one, ada } = scene;
    const open = `room:open:${scene.room}`;
    const adas = await enter(one, ada, open);
    await adas.push(open, "shout", { text: "shouted" });
    await adas.push(open, "say", { text: "said" });

    expect(await pastOf(scene, open)).toEqual([["said"], ["said"], ["said"]]);
  },

  async "`intercept`"(scene) {
    const { one, ada, room } = scene;
    const adas = await enter(one, ada, room);
    await adas.push(room, "whisper", { to: ada, text: "psst" });
    await adas.push(room, "say", { text: "said" });

    expect(await pastOf(scene, room)).toEqual([["said"], ["said"], ["said"]]);
  },

  async Rates({ two, bob, room }) {
    const bobs = await two.connect(tokenOf(bob));
    const isJoinRefused = async () => (await bobs.join(room, { since: "-50" })).status === "error";
    await expectRefusedSoon(limits.joinsBurstMax, isJoinRefused);

    const isReadRefused = async () =>
      /readsPerS/.test((await two.request(tokenOf(bob), `history/${room}`)).body.message);
    await expectRefusedSoon(limits.joinsBurstMax, isReadRefused);
  },

  Revocation: (scene) => expectRequestRevoked(scene, `history/${scene.room}`),
};

const presence: Row = {
  async Who({ one, two, ada, bob, room }) {
    const open = `room:open:${room}`;
    const [adas, bobs] = [await enter(one, ada, open), await enter(two, bob, open)];

    await bobs.push(open, "track", { key: ada });

    const { payload } = await adas.receive("presence_diff");
    expect(Object.keys(Object(payload.joins))).toEqual([bob]);
  },

  async Topics({ two, ada, bob, room }) {
    const bobs = await enter(two, bob, room);

    expect((await bobs.push(room, "track")).response).toEqual({ ok: false, reason: "unauthorized" });
    expect(await two.request(tokenOf("a*"), `presence/user:${ada}`)).toMatchObject({ status: 403 });
  },

  async Events({ one, two, ada, bob, room }) {
    const open = `room:open:${room}`;
    const [adas, bobs] = [await enter(one, ada, open), await enter(two, bob, open)];
    const forged = { joins: {}, leaves: { [ada]: { metas: [] } }, text: "forged" };

    expect(await bobs.push(open, "presence_diff", forged, "once:1")).toMatchObject({ status: "error" });
    expect(await two.post(tokenOf(bob), open, "presence_diff", forged)).toBe(403);
    expect(await textsOf(adas, open, two)).toEqual([]);
  },

  async "`intercept`"({ two, ada, bob, room }) {
    const topic = DISCREET + room;
    const [adas, bobs] = [await enter(two, ada, topic), await enter(two, bob, topic)];

    await adas.push(topic, "track");

    await until(
      async () => (await two.request(apiKey, `presence/${topic}`)).body.count.keys === 1,
      "Ada is present",
    );
    expect(await two.request(tokenOf(bob), `presence/${topic}`)).toMatchObject({ status: 403 });
    await textsOf(bobs, topic, two);
    expect(JSON.stringify(bobs.messages(topic))).not.toContain(ada);
  },

  async Rates({ two, bob, room }) {
    const isRefused = async () =>
      /readsPerS/.test((await two.request(tokenOf(bob), `presence/${room}`)).body.message);
    await expectRefusedSoon(limits.joinsBurstMax, isRefused);
  },

  async Sizes({ two, bob, room }) {
    const open = `room:open:${room}`;
    const bobs = await enter(two, bob, open);

    const { response } = await bobs.push(open, "track", { meta: large(5_000) });

    expect(response).toEqual({ ok: false, reason: "meta_too_large" });
  },

  async Revocation(scene) {
    const { one, two, ada, bob, room } = scene;
    const open = `room:open:${room}`;
    const [adas, bobs] = [await enter(one, ada, open), await enter(two, bob, open)];
    await bobs.push(open, "track");
    await adas.receive("presence_diff");

    await expectRequestRevoked(scene, `presence/${open}`);

    await adas.receive("presence_diff", ({ leaves }) => bob in Object(leaves));
  },
};

const rooms: Row = {
  async Who({ one, two, ada, bob, room }) {
    const topic = STATEFUL + room;
    const [adas, bobs] = [await enter(one, ada, topic), await enter(two, bob, topic)];

    await adas.push(topic, "say", { text: "secret" });
    await bobs.push(topic, "say", { text: "mine" });

    expect(bobs.messages(topic).map(({ payload }) => payload.state)).toEqual([{}, { own: "mine" }]);
    expect((await two.request(apiKey, `state/${topic}`)).body.state).toEqual({
      [ada]: "secret",
      [bob]: "mine",
    });

    // His rights name both requests, this topic and this action.
    const refusal = { status: 403, body: { message: expect.stringContaining("only keys") } };
    const asAda = { action: "say", assigns: { user: ada } };
    expect(await two.request(tokenOf(bob), `state/${topic}`)).toMatchObject(refusal);
    expect(await two.request(tokenOf(bob), `call/${topic}`, asAda)).toMatchObject(refusal);
  },

  async Topics({ two, bob }) {
    const bobs = await two.connect(tokenOf(bob));

    expect(await bobs.join("locked:1")).toEqual(unauthorized);
    expect(await two.request(apiKey, "state/locked:1")).toMatchObject({ status: 403 });
    expect(await two.request(apiKey, "call/locked:1", { action: "say" })).toMatchObject({ status: 403 });
    expect(await two.endpoint.room("locked:1").state()).toBeUndefined();
  },

  async Events({ two, bob, room }) {
    const topic = STATEFUL + room;
    const bobs = await enter(two, bob, topic);

    expect(await bobs.push(topic, "shout")).toEqual(unauthorized);
    // He has the permission for an event of this name, but the action is internal.
    expect((await bobs.push(topic, "track")).response).toEqual({ reason: "unmatched event" });
    expect(await two.post(tokenOf(bob), topic, "room_state")).toBe(403);

    expect(await two.request(apiKey, `call/${topic}`, { action: "shout" })).toMatchObject({ status: 403 });
    expect((await two.request(apiKey, `call/${topic}`, { action: "whisper" })).body).toEqual({
      status: "ok",
    });
  },

  async "`intercept`"(scene) {
    const room = STATEFUL + scene.room;
    await expectIntercepted({ ...scene, room }, (payload) =>
      scene.two.request(apiKey, `call/${room}`, { action: "whisper", payload }),
    );
  },

  async Rates({ two, bob, room }) {
    const topic = STATEFUL + room;
    const bobs = await enter(two, bob, topic);

    const isLimited = async () => (await bobs.push(topic, "say")).response.reason === "rate limited";
    await expectRefusedSoon(limits.messagesBurstMax, isLimited);
  },

  async Sizes({ two, bob, room }) {
    const topic = STATEFUL + room;
    const bobs = await enter(two, bob, topic);

    expect((await bobs.push(topic, "say", large(stateBytesMax))).response).toEqual({
      reason: "state too large",
    });
  },

  async Revocation({ one, two, bob, room }) {
    const bobs = await enter(two, bob, STATEFUL + room);

    one.endpoint.revoke({ user: bob });

    expect(await bobs.closed()).toBe(4003);
  },
};

const members: Row = {
  async Who({ one, two, ada, bob, room }) {
    const topic = SEATED + room;
    const [adas, bobs] = [await one.connect(tokenOf(ada)), await two.connect(tokenOf(bob))];
    for (const visitor of [adas, bobs]) await visitor.introduce("the-same-name");

    await adas.join(topic);
    expect((await adas.receive("room_state")).payload.state).toEqual({ leaves: 0 });
    expect((await bobs.join(topic)).response).toEqual({ reason: "taken" });

    const asAda = { action: "say", assigns: { user: ada }, member: ada };
    expect((await two.request(apiKey, `call/${topic}`, asAda)).body.response).toEqual({ caller: null });
  },

  async Topics({ two, bob }) {
    expect(await (await two.connect(tokenOf(bob))).join("locked:seat")).toEqual(unauthorized);
    expect(await two.endpoint.room("locked:seat").state()).toBeUndefined();
  },

  async Events({ two, bob, room }) {
    const topic = SEATED + room;
    const bobs = await enter(two, bob, topic);
    expect((await bobs.push(topic, "say")).response).toEqual({ caller: bob });

    await bobs.push(topic, "whisper");
    await bobs.receive("phx_close");
    expect((await bobs.push(topic, "say")).status).toBe("error");
  },

  async Rates({ one, two, ada, bob, room }) {
    await enter(one, ada, SEATED + room);
    const bobs = await two.connect(tokenOf(bob));

    const isLimited = async () => (await bobs.join(SEATED + room)).response.reason === "too many joins";
    await expectRefusedSoon(limits.joinsBurstMax, isLimited);
  },

  async Sizes({ two, bob, room }) {
    const bobs = await two.connect(tokenOf(bob));
    expect((await bobs.join(SEATED + room, large(4_000))).response).toEqual({ reason: "assigns too large" });
  },

  async Revocation({ one, two, bob, room }) {
    await enter(two, bob, SEATED + room);

    one.endpoint.revoke({ user: bob });

    await until(
      async () => Object(await one.endpoint.room(SEATED + room).state()).leaves === 1,
      "he has left",
    );
  },
};

async function openView(node: Node): Promise<Visitor> {
  const operator = await node.openDashboard();
  await operator.join(VIEW_TOPIC);
  return operator;
}

const dashboard: Row = {
  async Who({ two, bob, room }) {
    await expect(two.openDashboard(tokenOf(bob))).rejects.toThrow("403");
    expect(await (await two.connect(tokenOf(bob))).join(VIEW_TOPIC)).toMatchObject({ status: "error" });

    // Operators see what users send, but not the tokens with which they could act as these users.
    const [bobs, operator] = [await enter(two, bob, room), await two.openDashboard()];
    const follow = `${FOLLOW_PREFIX}1`;
    await operator.join(follow, { kind: "client", name: `socket:${bob}`, payloads: true });

    const token = tokenOf(bob);
    await bobs.push("phoenix", "access_token", { access_token: token });
    await bobs.join(`${room}:2`, { access_token: token });
    await bobs.push(room, "say", { text: "last" });

    await operator.receive("frames", (frames) => JSON.stringify(frames).includes("last"));
    const seen = JSON.stringify(operator.messages(follow));
    expect(seen).toContain("access_token");
    expect(seen).not.toContain(token.slice(-20));
  },

  async Topics({ two, ada }) {
    const operator = await openView(two);
    const publish = (topic: string) =>
      operator.push(VIEW_TOPIC, "publish", { topic, event: "say", payload: {} });

    expect(await publish(`user:${ada}`)).toMatchObject({ status: "ok" });
    expect(await publish("phx_fleet:status")).toMatchObject({ status: "error" });
  },

  async Events({ two, room }) {
    const operator = await openView(two);
    const publish = (event: string) =>
      operator.push(VIEW_TOPIC, "publish", { topic: room, event, payload: {} });

    expect(await publish("shout")).toMatchObject({ status: "ok" });
    expect(await publish("phx_close")).toMatchObject({ status: "error" });
  },

  async "`intercept`"(scene) {
    const operator = await openView(scene.two);
    const message = { topic: scene.room, event: "whisper" };

    await expectIntercepted(scene, (payload) =>
      operator.push(VIEW_TOPIC, "publish", { ...message, payload }),
    );
  },

  async Rates({ two }) {
    const { response } = await (await two.openDashboard()).push("phoenix", "heartbeat", {
      client: "operator",
    });

    expect(response).toMatchObject({ messages_per_s: 10_000, bytes_per_s: 500_000 });
  },

  async Sizes({ two, room }) {
    const operator = await openView(two);

    await operator.send(VIEW_TOPIC, "publish", { topic: room, event: "say", payload: large(1_000_000) });

    expect(await operator.closed()).toBe(1009);
  },
};

const SEND = "select simurgh.broadcast($1, $2, $3)";

/** Runs a check as a new role of the database. The role and its policies end with the transaction. */
async function asRole({ database }: Scene, policy: string | undefined, check: () => Promise<void>) {
  const role = `shop_${process.pid}`;
  await database.query(`begin; create role ${role}`);
  try {
    if (policy !== undefined) {
      await database.query(`grant usage on schema simurgh to ${role}; grant insert on simurgh.outbox to ${role};
        alter table simurgh.outbox enable row level security;
        create policy shop on simurgh.outbox for insert to ${role} with check (${policy})`);
    }
    await database.query(`set local role ${role}`);
    await check();
  } finally {
    await database.query("rollback");
  }
}

const sql: Row = {
  Who: (scene) =>
    asRole(scene, undefined, async () => {
      await expect(scene.database.query(SEND, [scene.room, "say", {}])).rejects.toThrow("permission denied");
    }),

  Topics: (scene) =>
    asRole(scene, "topic like 'room:%'", async () => {
      const { database, room, ada } = scene;
      await database.query(SEND, [room, "say", {}]);
      await expect(database.query(SEND, [`user:${ada}`, "say", {}])).rejects.toThrow("row-level security");
    }),

  async Events(scene) {
    const { one, ada, room, database } = scene;
    await asRole(scene, "event = 'say'", async () => {
      await expect(database.query(SEND, [room, "shout", {}])).rejects.toThrow("row-level security");
    });

    const adas = await enter(one, ada, room);
    for (const event of ["phx_close", "say"]) await database.query(SEND, [room, event, { text: event }]);
    await adas.receive("say");
    expect(adas.texts(room)).toEqual(["say"]);
  },

  "`intercept`": (scene) =>
    expectIntercepted(scene, (whisper) => scene.database.query(SEND, [scene.room, "whisper", whisper])),

  async Rates({ one, ada, room, database }) {
    const adas = await enter(one, ada, room);

    const many =
      "select simurgh.broadcast($1, 'say', jsonb_build_object('text', n)) from generate_series(1, 100) n";
    await database.query(many, [room]);

    await adas.receive("say", ({ text }) => text === 100);
    expect(adas.texts(room)).toHaveLength(100);
  },

  async Sizes({ room, database }) {
    await expect(database.query(SEND, [room, "say", large(1_000_000)])).rejects.toThrow("check constraint");
  },
};

/** By the name in the first column. */
export const rows: Readonly<Record<string, Row>> = {
  WebSocket: socketRow("websocket"),
  "Long poll": socketRow("longpoll"),
  "API with a key": apiWithKey,
  "API with a token": apiWithToken,
  History: history,
  Presence: presence,
  Rooms: rooms,
  Members: members,
  Dashboard: dashboard,
  SQL: sql,
};
