/** Who gets into a topic or a room, and with which assigns. Clients use both nodes, so that a room's owner is once the other node. */
import { describe, expect, it } from "vitest";
import { z } from "zod";
import { withAnswers } from "../../src/ai.js";
import {
  type AnyChannel,
  channel,
  type EndpointOptions,
  error,
  type Member,
  refuse,
  reply,
  stop,
} from "../../src/index.js";
import { withDocument } from "../../src/yjs.js";
import {
  pass,
  type RoomClient,
  type RoomNode,
  settled,
  useRoomCluster,
} from "../support/rooms/room-cluster.js";

const cluster = useRoomCluster();
const topic = "room:1";

async function startTwo(room: AnyChannel, options?: Partial<EndpointOptions>): Promise<[RoomNode, RoomNode]> {
  return [await cluster().start(room, options), await cluster().start(room, options)];
}

describe("a callback that admits", () => {
  const results = {
    false: () => false,
    null: () => null,
    nothing: () => undefined,
    "a 403": () => new Response(null, { status: 403 }),
    "a redirect": () => Response.redirect("https://example.com/login"),
    "Response.error()": () => Response.error(),
    "refuse()": () => refuse(),
    "stop()": () => stop(),
    "an Error": () => new Error("banned"),
    "error(…)": () => error({ reason: "banned" }),
    "error(an Error)": () => error(new Error("banned")),
    "reply(…)": () => reply("denied", { reason: "banned" }),
    zero: () => 0,
    "an empty text": () => "",
  };
  type Result = keyof typeof results;

  /** Plain JavaScript can return anything. */
  type Say = () => never;

  interface Place {
    readonly callback: string;
    define(say: Say): AnyChannel;
    /** The results that let the client in. Those that are neither here nor in `crashing` refuse. */
    readonly admitting: readonly Result[];
    readonly crashing?: readonly Result[];
  }

  const later = (say: Say) => async () => say();
  const values: Result[] = ["zero", "an empty text"];
  const chat = { readUIMessageStream: () => new ReadableStream(), answer: () => new ReadableStream() };
  const counter = channel()
    .state(() => ({ entered: 0 }))
    .join();
  const writable = channel().join(() => ({ canWrite: true }));

  const join = { callback: "join", admitting: ["nothing", ...values] } as const;
  const load = { callback: "load", admitting: ["null", "nothing"], crashing: values } as const;
  const loader = { callback: "state", admitting: values } as const;

  const places: Record<string, Place> = {
    join: { ...join, define: (say) => channel().join(say) },
    "async join": { ...join, define: (say) => channel().join(later(say)) },
    "join with a schema": { ...join, define: (say) => channel().join(z.object({}), say) },
    "async join with a schema": { ...join, define: (say) => channel().join(z.object({}), later(say)) },
    "join of a room": {
      ...join,
      define: (say) =>
        channel()
          .state(() => ({}))
          .join(say),
    },
    "join of a document": {
      callback: "join",
      admitting: [],
      crashing: join.admitting,
      define: (say) => withDocument(channel().join(say)),
    },
    enter: {
      ...join,
      callback: "enter",
      define: (say) =>
        counter.enter((room) => {
          room.state.entered++;
          return say();
        }),
    },
    initializer: {
      callback: "state",
      admitting: ["null", "false", ...loader.admitting],
      crashing: ["nothing"],
      define: (say) => channel().state(say).join(),
    },
    "async initializer": { ...loader, define: (say) => channel().state(later(say)).join() },
    "async initializer of a chat": {
      ...loader,
      define: (say) => withAnswers(channel().state<{ messages: [] }>(later(say)).join(), chat),
    },
    load: { ...load, define: (say) => withDocument(writable, { load: say }) },
    "async load": { ...load, define: (say) => withDocument(writable, { load: later(say) }) },
  };

  function hasOwnReason(result: Result, callback: string): boolean {
    if (result === "an Error") return callback === "join" || callback === "enter";
    return result.startsWith("error(") || result === "reply(…)";
  }

  describe.each(Object.entries(places))("%s", (_name, { callback, define, admitting, crashing = [] }) => {
    it.each(Object.keys(results) as Result[])("returns %s", async (result) => {
      const nodes = await startTwo(define(results[result] as Say));
      const clients = [await nodes[0].connect(topic), await nodes[1].connect(topic, "Bob")];
      const replies = [];
      for (const client of clients) replies.push(await client.ask("phx_join"));

      const log = nodes.flatMap((node) => node.log).join("\n");
      if (admitting.includes(result)) {
        expect(replies.map(({ status }) => status)).toEqual(["ok", "ok"]);
        expect(log).not.toContain("refused a client");
        return;
      }

      expect(clients.flatMap(({ events }) => events)).toEqual([]);
      if (crashing.includes(result)) {
        expect(log).toContain("crashed");
        return;
      }

      const reason = hasOwnReason(result, callback) ? "banned" : "unauthorized";
      expect(replies.map(({ response }) => response)).toEqual([{ reason }, { reason }]);
      expect(log).not.toContain("crashed");
      expect(log.includes(`${callback} refused a client`)).toBe(reason === "unauthorized");

      if (callback === "enter") {
        const stored = await settled(nodes[0].endpoint.storedRooms.show(topic));
        expect(stored).toMatchObject({ state: { entered: 0 }, members: [] });
      } else {
        expect((await (await cluster().open()).read(topic)).record).toBeUndefined();
      }
    });
  });

  it("sends its clients away if a lost room's initializer finds nothing", async () => {
    let row: object | null = {};
    const node = await cluster().start(
      channel()
        .state(later((() => row) as Say))
        .join(),
    );
    const ada = await node.join(topic);

    row = null;
    await cluster().loseRoom(topic);
    await pass(30_000);

    expect(ada.order).toContain("phx_error");
  });
});

describe("a member's assigns", () => {
  type Assigns = { name: string; role?: string; timer?: unknown };
  const role = z.object({ role: z.string() });
  const rolesOf = (members: readonly Member<Assigns>[]) => members.map(({ assigns }) => assigns.role);

  const meeting = channel<object, Assigns>()
    .state(() => ({ entered: 0, ticks: 0, left: "" }))
    .join(role, (ch, params) => void Object.assign(ch.assigns, params))
    .on("become", role, (ch, params) => ({ role: Object.assign(ch.assigns, params).role }))
    .on("keep_timer", (ch) => {
      ch.assigns.timer = ch.assigns;
      return {};
    })
    .enter((room) => void room.state.entered++)
    .leave({ afterMs: 10_000 }, (room, { assigns }) => {
      room.state.left = assigns.role ?? "";
    })
    .action("tick", (room) => void room.state.ticks++)
    .action("who", ({ member, members }) => ({ own: member?.assigns.role, isHost: member === members[0] }))
    .internalAction("who_inside", ({ member }) => ({ own: member?.assigns.role }))
    .on("who_by_handler", (ch) => ch.call("who_inside"))
    .internalAction("roles", ({ members }) => rolesOf(members))
    .view((state, _assigns, { member, members }) => ({
      ...state,
      own: member.assigns.role,
      isHost: member === members[0],
      roles: rolesOf(members),
    }));

  async function expectOwnRole(client: RoomClient, own: string): Promise<void> {
    expect((await client.ask("who")).response).toEqual({ own, isHost: true });
    expect((await client.ask("who_by_handler")).response).toEqual({ own });
    await client.ask("tick");
    expect(client.state).toMatchObject({ own, isHost: true });
  }

  const storedRoles = async (node: RoomNode) =>
    (await settled(node.endpoint.room(topic).call("roles"))).response;

  describe.each([
    ["the same node", 0],
    ["another node", 1],
  ] as const)("on %s", (_name, index) => {
    describe.each(["guest", "a guest with a longer title", "g"])("as %j", (next) => {
      it.each(["a return", "a second tab"])("are those of %s", async (way) => {
        const nodes = await startTwo(meeting);
        const admin = await nodes[0].join(topic, "Ada", { role: "admin" });
        const bob = await nodes[1].join(topic, "Bob", { role: "clerk" });
        if (way === "a return") admin.terminate();
        await pass(1_000);

        const guest = await nodes[index].join(topic, "Ada", { role: next });
        await pass(100);

        expect(JSON.stringify(guest.events)).not.toContain("admin");
        expect(bob.state).toMatchObject({ entered: 2, roles: [next, "clerk"] });
        await expectOwnRole(guest, next);
        if (way === "a second tab") await expectOwnRole(admin, "admin");
        expect(await storedRoles(nodes[0])).toEqual([next, "clerk"]);

        for (const tab of [admin, guest]) tab.terminate();
        await pass(11_000);
        expect(bob.state).toMatchObject({ left: next });
      });
    });

    it("don't grow beyond the limit for all members", async () => {
      const nodes = await startTwo(meeting, { rooms: { stateBytesMax: 500 } });
      await nodes[0].join(topic, "Ada", { role: "admin" });
      await nodes[0].join(topic, "Bob", { role: "clerk" });

      await expect(nodes[index].join(topic, "Ada", { role: "x".repeat(200) })).rejects.toThrow(
        "too many members",
      );
      expect(await storedRoles(nodes[0])).toEqual(["admin", "clerk"]);
      await nodes[index].join(topic, "Ada", { role: "guest" });
      expect(await storedRoles(nodes[0])).toEqual(["guest", "clerk"]);
    });
  });

  it("follow a handler's change, for that connection only", async () => {
    const [node] = await startTwo(meeting);
    const ada = await node.join(topic, "Ada", { role: "admin" });

    await ada.ask("become", { role: "guest" });

    await expectOwnRole(ada, "guest");
    expect(await storedRoles(node)).toEqual(["admin"]);
  });

  it("lack what a handler has added that isn't JSON", async () => {
    const [node] = await startTwo(meeting);
    const ada = await node.join(topic, "Ada", { role: "admin" });

    await ada.ask("keep_timer");
    await ada.ask("become", { role: "guest" });
    await settled(node.endpoint.room(topic).call("tick"));
    await pass(100);

    expect(ada.state).toMatchObject({ ticks: 1, own: "guest" });
  });

  it("cost no commit if a second tab has the same", async () => {
    const [node] = await startTwo(meeting);
    await node.join(topic, "Ada", { role: "admin" });
    await pass(100);
    const tags = await (await cluster().open()).tags([topic]);

    await node.join(topic, "Ada", { role: "admin" });

    expect(await (await cluster().open()).tags([topic])).toEqual(tags);
  });
});
