import { randomUUID } from "node:crypto";
import {
  channel,
  createEndpoint,
  type Endpoint,
  type EndpointOptions,
  error,
  memoryStore,
  mesh,
  presence,
  socket,
} from "simurgh";
import { jwt } from "simurgh/jwt";
import { DASHBOARD_PATH } from "../../../src/dashboard/dashboard.js";
import { bySecret, forge } from "../auth/jwts.js";
import { openLongPoll, openWire } from "../clients/wire-client.js";
import { ask } from "../http.js";
import { until } from "../wait.js";
import { Visitor } from "./visitor.js";

export const secret = "a secret of at least 32 bytes for the tests";
export const dashboardToken = "the-token-of-the-operators";
/** A key that may do everything in `room:*`, but broadcast and call only `say` and `whisper`. */
export const apiKey = "the-key-of-a-server-of-the-shop";

/** Low enough for a test to reach, and too slow to fill up again during one. */
export const limits = { messagesPerS: 1, messagesBurstMax: 40, joinsPerS: 1, joinsBurstMax: 10 };
export const frameBytesMax = 10_000;

/** In these topics, users get nothing that was said before they came. */
export const NO_PAST = "room:no-past:";
/** In these topics, the channel intercepts the changes of presence. */
export const DISCREET = "room:discreet:";

/** These topics are rooms with state. */
export const STATEFUL = "room:stateful:";
/** These topics are rooms for one member. */
export const SEATED = "room:seated:";
export const stateBytesMax = 5_000;

export type Transport = "websocket" | "longpoll";

export function tokenOf(user: string, claims: object = {}): string {
  const nowS = Math.floor(Date.now() / 1_000);
  const all = { sub: user, jti: randomUUID(), iat: nowS - 5, exp: nowS + 600, ...claims };
  return forge({ alg: "HS256" }, all, bySecret(secret));
}

/** An application with the rules that the documentation shows. */
function application(): EndpointOptions {
  const verifier = jwt({ secret });
  const people = presence<object>();

  const room = channel<Record<string, object>, { user: string }>()
    .history("say", "whisper")
    .join((ch) => {
      if (ch.topic.startsWith(NO_PAST)) ch.limitHistory("");
    })
    .on("track", (ch, payload) => ({ ...people.track(ch, ch.assigns.user, Object(payload).meta ?? {}) }))
    .onOther((ch, event, payload) => {
      ch.broadcast(event, Object(payload));
      return {};
    })
    .intercept("whisper", (ch, whisper) => {
      if (Object(whisper).to === ch.assigns.user) ch.push("whisper", whisper);
    });

  const notes = channel<Record<string, object>, { user: string }>()
    .state((): Record<string, string> => ({}))
    .join(() => {})
    .view((state, { user }) => ({ own: state[user] }))
    .action("say", (room, payload, { user }) => {
      room.state[user] = Object(payload).text ?? "";
    })
    .action("whisper", (room, payload) => room.broadcast("whisper", Object(payload)))
    .action("shout", () => {})
    .internalAction("track", () => {})
    .intercept("whisper", (ch, whisper) => {
      if (Object(whisper).to === ch.assigns.user) ch.push("whisper", whisper);
    });

  const seat = channel<object, { user: string; text?: string }>()
    .state(() => ({ leaves: 0 }))
    .join((ch, params) => {
      ch.assigns.text = Object(params).text;
    })
    .enter((room) => (room.members.length > 1 ? error({ reason: "taken" }) : undefined))
    .leave({ afterMs: 0 }, (room) => void room.state.leaves++)
    .action("say", (room) => ({ caller: room.member?.user ?? null }))
    .action("whisper", (room) => room.member && room.remove(room.member));

  const users = socket({
    auth: {
      verifier,
      permissions: (token) => ({
        "room:*": ["join", "push:say", "push:whisper", "push:track"],
        "room:open:*": ["*"],
        [`${DISCREET}*`]: ["presence"],
        [`user:${token?.subject}`]: ["*"],
      }),
    },
    connect: ({ token }) => ({ user: token.subject ?? "" }),
    id: ({ assigns }) => `socket:${assigns.user}`,
  })
    .channel(
      `${DISCREET}*`,
      room.intercept("presence_diff", () => {}),
    )
    .channel(`${STATEFUL}*`, notes)
    .channel(`${SEATED}*`, seat)
    .channel("locked:seat", seat)
    .channel("locked:*", notes)
    .channel("room:*", room)
    .channel("user:*", room);

  return {
    sockets: { "/socket": { socket: users, longpoll: true, websocket: { frameBytesMax }, limits } },
    presence: people,
    rooms: { stateBytesMax },
    api: {
      async authorize(bearer) {
        const checked = await verifier.verify(bearer);
        if (!checked.ok) return undefined;

        const { token } = checked;
        return {
          token,
          actions: ["broadcast", "history", "presence", "call", "state"],
          topics: ["room:*", `user:${token.subject}`],
          events: ["say", "whisper"],
          limitHistory: (topic) => (topic.startsWith(NO_PAST) ? "" : undefined),
        };
      },
    },
  };
}

/** One node, with a method for each way to reach it. */
export class Node {
  readonly endpoint: Endpoint;
  readonly port: number;
  readonly #healthPort: number;
  readonly #visitors: Visitor[] = [];

  constructor(endpoint: Endpoint, port: number, healthPort: number) {
    this.endpoint = endpoint;
    this.port = port;
    this.#healthPort = healthPort;
  }

  /** Rejects if the connection is refused. */
  connect(token: string, transport: Transport = "websocket"): Promise<Visitor> {
    return this.#open("/socket", token, transport);
  }

  openDashboard(token = dashboardToken): Promise<Visitor> {
    return this.#open(DASHBOARD_PATH, token, "websocket");
  }

  /** Calls the HTTP API: with the key at the health port, otherwise at the port of the clients. */
  async request(bearer: string, path: string, body?: object, headers: Record<string, string> = {}) {
    const answer = await ask(bearer === apiKey ? this.#healthPort : this.port, `/api/${path}`, {
      headers: { authorization: `Bearer ${bearer}`, ...headers },
      ...(body && { method: "POST", body: JSON.stringify(body) }),
    });
    return { ...answer, body: answer.body === "" ? undefined : JSON.parse(answer.body) };
  }

  /** Broadcasts through the HTTP API, and returns the status. */
  async post(bearer: string, topic: string, event: string, payload: object = {}): Promise<number> {
    return (await this.request(bearer, "broadcast", { messages: [{ topic, event, payload }] })).status;
  }

  async stop(): Promise<void> {
    for (const { wire } of this.#visitors) wire.close();
    await this.endpoint.stop();
  }

  async #open(path: string, token: string, transport: Transport): Promise<Visitor> {
    const target = `${path}/${transport}?vsn=2.0.0`;
    const protocols = ["phoenix", `base64url.bearer.phx.${btoa(token).replaceAll("=", "")}`];
    const wire =
      transport === "websocket"
        ? await openWire(this.port, target, { protocols })
        : await openLongPoll(this.port, target, { headers: { "x-phoenix-authtoken": token } });

    const visitor = new Visitor(wire);
    this.#visitors.push(visitor);
    return visitor;
  }
}

/** Starts two nodes of the application, linked by the mesh. */
export async function startCluster(more: () => Partial<EndpointOptions> = () => ({})) {
  const store = memoryStore();
  const start = async (name: string) => {
    const pubsub = mesh({ secret });
    const options = {
      ...application(),
      name,
      pubsub,
      store,
      secretKeyBase: secret,
      logger: false,
      ...more(),
    };
    const endpoint = createEndpoint(options);

    const apiKeys = [{ key: apiKey, topics: ["room:*"], events: ["say", "whisper"] }];
    const at = { host: "127.0.0.1", port: 0, healthPort: 0 };
    const { port, healthPort = 0 } = await endpoint.listen({ ...at, apiKeys, dashboardToken });
    return { node: new Node(endpoint, port, healthPort), pubsub };
  };

  const [first, second] = [await start("one"), await start("two")];
  second.pubsub.connect(`127.0.0.1:${first.pubsub.address?.port}`);

  const nodes = [first.node, second.node] as const;
  await until(() => nodes.every(({ endpoint }) => endpoint.nodes().length === 1), "the nodes are linked");
  return nodes;
}
