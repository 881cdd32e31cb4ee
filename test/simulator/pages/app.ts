import { z } from "zod";
import { channel, type EndpointOptions, error, refuse, type Socket, socket } from "../../../src/index.js";
import { withDocument } from "../../../src/yjs.js";
import { jsonVerifier } from "../../support/auth/json-tokens.js";
import { delay } from "../../support/rooms/room-cluster.js";
import { userOf } from "./model.js";

/** `who` is the user and the role. */
type Assigns = { who: string };

export interface View {
  readonly for: string;
  readonly items: readonly number[];
  readonly slots: Readonly<Record<string, number>>;
}

/** An entry of an event list. With `for`, it is private. */
export interface Note {
  readonly id: number;
  readonly for?: string;
}

const numbered = z.object({ id: z.number(), slot: z.string().default("") });

/** The application of all nodes. `runs` has, for each push, as whom its handler has run. */
export function createApp() {
  const runs = new Map<number, string[]>();
  /** The pushes that have run with the params of another join. */
  const misplaced: number[] = [];
  const record = (id: number, { who }: Assigns) => void runs.set(id, [...(runs.get(id) ?? []), who]);

  const room = channel<object, Assigns>()
    .state((): { items: number[]; slots: Record<string, number> } => ({ items: [], slots: {} }))
    .view((state, { who }) => ({ ...state, for: who }))
    .join((ch) => ({ for: ch.assigns.who }))
    .presence(z.object({ id: z.number(), by: z.array(z.string()) }), ({ who }) => ({ who }))
    .action("add", numbered, (room, { id }, assigns) => {
      record(id, assigns);
      room.state.items.push(id);
    })
    .action("set", numbered, (room, { id, slot }, assigns) => {
      record(id, assigns);
      room.state.slots[slot] = id;
    })
    .on("order", numbered, async (ch, { id }) => {
      record(id, ch.assigns);
      await delay(400);
    });

  const chat = channel<{ note: Note }, Assigns>()
    .history("note")
    .join(z.object({ key: z.string().optional() }), (ch, { key = ch.topic }) =>
      key === ch.topic ? { for: ch.assigns.who } : error({ reason: `the key is for ${key}` }),
    )
    .on("say", numbered, (ch, { id }) => {
      record(id, ch.assigns);
      ch.broadcast("note", { id });
    });

  const plain = channel<{ note: Note }, Assigns>()
    .join((ch) => ({ for: ch.assigns.who }))
    .on("order", numbered, async (ch, { id }) => {
      record(id, ch.assigns);
      await delay(400);
      ch.push("note", { id, for: ch.assigns.who });
    });

  const desk = channel<{ note: { org: number } }, Assigns & { org?: number }>()
    .join(z.object({ org: z.number() }), (ch, { org }) => {
      ch.assigns.org = org;
      return { org };
    })
    .on("invoice", z.object({ id: z.number(), org: z.number() }), async (ch, { id, org }) => {
      if (org !== ch.assigns.org) misplaced.push(id);
      await delay(50);
      ch.push("note", { org });
    });

  const doc = withDocument(channel().join(() => ({ canWrite: true })));

  const withChannels = (base: Socket<Assigns>) =>
    base
      .channel("room:*", room)
      .channel("chat:*", chat)
      .channel("plain:*", plain)
      .channel("desk:*", desk)
      .channel("staff", plain)
      .channel("doc", doc);

  const ofTokens = socket({
    auth: { verifier: jsonVerifier, permissions: "may" },
    connect: ({ token }) => ({ who: `${token.subject} ${token.claims.role}` }),
  });
  let connections = 0;
  const ofCookies = socket({
    connect: ({ info }) =>
      typeof info.session === "string" ? { who: info.session, number: ++connections } : refuse(),
    user: ({ assigns }) => userOf(assigns.who),
    identity: ({ assigns }) => assigns.who,
  });

  const sockets: EndpointOptions["sockets"] = {
    "/socket": { socket: withChannels(ofTokens), longpoll: true },
    "/cookies": { socket: withChannels(ofCookies), longpoll: true, session: ({ cookie }) => cookie },
  };
  return { sockets, runs, misplaced };
}
