import { afterEach, describe, expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { type Claims, jsonToken, jsonVerifier } from "../support/auth/json-tokens.js";
import type { AnyEvents, AssignsOf } from "../support/channels/any-events.js";
import { type Listening, useEndpoints } from "../support/channels/endpoints.js";
import { connectChannels, replyFrame } from "../support/clients/channel-client.js";
import { askPoll } from "../support/clients/wire-client.js";
import type { PubSubEngineUnderTest } from "../support/contract/pubsub-env.js";
import { memoryEngine } from "../support/engines/memory-engine.js";
import { meshEngine } from "../support/engines/pubsub-engines.js";
import { speedUpTime } from "../support/fast-time.js";
import { startPolling } from "../support/transports/poll-client.js";
import { until } from "../support/wait.js";

const secretKeyBase = "a secret of enough bytes for tests";
const users = socket({
  auth: { verifier: jsonVerifier, param: "token", permissions: "permissions" },
  connect: ({ token }) => ({ user: token.subject }),
  id: ({ assigns }) => `users_socket:${assigns.user}`,
});
const room = channel<AnyEvents, AssignsOf<typeof users>>()
  .join(() => {})
  .on("ping", (_ch, payload) => payload);
const sockets = { "/socket": { socket: users.channel("room:*", room), longpoll: true } };

const nowS = () => Math.floor(Date.now() / 1_000);

function query(sub: string, claims: Claims = {}): string {
  const permissions = { "room:*": ["*"] };
  return `token=${encodeURIComponent(jsonToken({ sub, iat: nowS() - 10, permissions, ...claims }))}`;
}

const poll = (sub: string, claims: Claims = {}) => `/socket/longpoll?vsn=2.0.0&${query(sub, claims)}`;

describe.each<PubSubEngineUnderTest>([memoryEngine(), meshEngine])(
  "a cluster with the $engine engine",
  (engine) => {
    const start = useEndpoints();
    const disposals: (() => Promise<void>)[] = [];
    afterEach(async () => {
      for (const dispose of disposals.splice(0)) await dispose();
    });

    /** Starts linked nodes. `join` starts another one. */
    async function cluster(count: number) {
      const made = await engine.createCluster();
      disposals.push(() => made.dispose());
      const adapters: ReturnType<typeof made.createAdapter>[] = [];
      const nodes: Listening[] = [];
      const join = async (): Promise<Listening> => {
        const pubsub = made.createAdapter();
        const name = `n${nodes.length + 1}@test`;
        const node = await start({ sockets, pubsub, secretKeyBase, name });
        await made.connect(pubsub, adapters);
        adapters.push(pubsub);
        nodes.push(node);
        await until(
          () => nodes.every(({ endpoint }) => endpoint.nodes().length === nodes.length - 1),
          "the nodes are linked",
        );
        return node;
      };
      while (nodes.length < count) await join();
      return { nodes, join };
    }

    it("closes the connections of a revoked user on any node, and refuses the user's earlier tokens", async () => {
      const { nodes } = await cluster(3);
      const [a, b, c] = nodes;
      if (a === undefined || b === undefined || c === undefined) throw new Error("three were started");
      const ada = await connectChannels(c.port, query("ada"));
      const grace = await connectChannels(c.port, query("grace"));
      await ada.join("room:1");
      await grace.join("room:1");
      a.endpoint.revoke({ user: "ada" });
      // Nodes compare their revocations every 5 s, which would close it later.
      await until(() => ada.wire.closing !== undefined, "the connection is closed", 4_000);
      expect(ada.wire.closing).toEqual({ code: 4003, reason: "token revoked" });
      await grace.silence();
      for (const { port } of nodes) await expect(connectChannels(port, query("ada"))).rejects.toThrow("401");
      await connectChannels(b.port, query("ada", { iat: nowS() + 2 }));
      expect(c.endpoint.stats()).toMatchObject({ connections: 1, revoked_closes_total: 1 });
    });

    it("refuses revoked tokens on a node that started after the revocations", async () => {
      const { nodes, join } = await cluster(2);
      for (let i = 0; i < 450; i++) nodes[0]?.endpoint.revoke({ user: `user ${i}` });
      nodes[1]?.endpoint.revoke({ tokenId: "t1" });
      const late = await join();
      const refused = async () => {
        const client = await connectChannels(late.port, query("ada", { jti: "t1" })).catch(() => undefined);
        if (client !== undefined)
          await until(() => client.wire.closing?.code === 4003, "the connection is closed");
        return client === undefined;
      };
      while (!(await refused()));
      await expect(connectChannels(late.port, query("user 449"))).rejects.toThrow("401");
    });

    it("renews and revokes the tokens of long-poll sessions through any node", async () => {
      const { nodes } = await cluster(2);
      const [a, b] = nodes;
      if (a === undefined || b === undefined) throw new Error("two were started");
      const client = await startPolling(a.port, poll("ada"));
      const exp = nowS() + 600;
      const renewed = jsonToken({ sub: "ada", iat: nowS() - 5, exp, permissions: {} });
      await client.post(["1", "1", "room:1", "phx_join", {}], b.port);
      expect(await client.messages(b.port)).toEqual([replyFrame("1", "1", "room:1", "ok")]);
      await client.post(["1", "2", "room:1", "access_token", { access_token: renewed }], b.port);
      await client.post(["1", "3", "room:1", "ping", {}], b.port);
      const messages: unknown[] = [];
      while (messages.length < 3) messages.push(...(await client.messages(b.port)));
      expect(messages).toEqual([
        replyFrame("1", "2", "room:1", "ok", { expires_at: exp }),
        ["1", "1", "room:1", "phx_close", { reason: "permission lost" }],
        replyFrame(null, "3", "room:1", "error", { reason: "unmatched topic" }),
      ]);
      b.endpoint.revoke({ socketId: "users_socket:ada" });
      await until(() => a.endpoint.stats().connections === 0, "the session is closed");
      expect(await client.get()).toMatchObject({ status: 500, http: 200 });
      expect(await askPoll(a.port, poll("ada"))).toMatchObject({ status: 403, http: 401 });
    });
  },
);

describe("an expired token", () => {
  const start = useEndpoints();

  it("closes its WebSocket connection and its long-poll session, after a warning", async () => {
    speedUpTime(3);
    const { port, endpoint } = await start({ sockets });
    const claims = { exp: nowS() + 3 };
    const client = await connectChannels(port, query("ada", claims));
    const polling = await startPolling(port, poll("ada", claims));
    expect(await client.next()).toMatchObject([
      null,
      null,
      "phoenix",
      "token_expiring",
      { expires_at: claims.exp },
    ]);
    expect(await polling.messages()).toMatchObject([[null, null, "phoenix", "token_expiring", {}]]);
    await until(() => endpoint.stats().connections === 0, "both connections are closed");
    await until(() => client.wire.closing !== undefined, "the client has received the close frame");
    expect(client.wire.closing).toEqual({ code: 4001, reason: "token expired" });
    expect(nowS()).toBeGreaterThanOrEqual(claims.exp);
    expect(await askPoll(port, poll("ada", claims))).toMatchObject({ status: 403, http: 401 });
  });
});
