import { expect, it } from "vitest";
import { channel } from "../../src/channels/channel-definition.js";
import { decodeV2 } from "../../src/channels/protocol/json.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { jsonToken, jsonVerifier, withToken } from "../support/auth/json-tokens.js";
import { startNode } from "../support/channels/node.js";
import { collectGarbage } from "../support/collect-garbage.js";

/** In V8, a substring keeps the whole string in memory. */
const large = "x".repeat(500_000);
const count = 40;

/** Returns the bytes that stay in memory after garbage collection. */
function keptBytes(run: () => unknown): number {
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  const result = run();
  collectGarbage();
  const bytes = process.memoryUsage().heapUsed - before;
  return result === undefined ? Number.NaN : bytes;
}

it("the history can keep the ref of a message without its text", () => {
  const ref = (n: number) => decodeV2(`["1","once:client-${n}","room:1","new_msg","${large}"]`).ref;
  expect(keptBytes(() => Array.from({ length: count }, (_, n) => ref(n)))).toBeLessThan(large.length * 10);
});

it("permissions keep topics without the text of messages", async () => {
  const room = channel()
    .join(() => {})
    .on("new_msg", () => {});
  const users = socket({ auth: { verifier: jsonVerifier, permissions: "permissions" } });
  const limits = { bytesBurstMax: Number.POSITIVE_INFINITY };
  const node = await startNode(users.channel("*", room), { checkOrigin: false, limits });
  const permissions = { "room:*": ["join", "push"] };
  const client = await node.connect(withToken(jsonToken({ sub: "ada", permissions })));
  const topics = Array.from({ length: count }, (_, n) => `room:with-a-long-name-${n}`);
  for (const topic of topics) await client.join(topic);
  // These joins are denied. They fill the cache of topics, which is then cleared.
  for (let n = 0; n < 200; n++) client.send(["1", "1", `other:${n}`, "phx_join", {}]);
  await client.received();
  const push = (topic: string) => client.send(`["1",null,"${topic}","new_msg","${large}"]`);
  expect(keptBytes(() => topics.map(push))).toBeLessThan(large.length * 10);
});

it("a node keeps no names of users who have left", async () => {
  const users = socket({ connect: ({ params }) => params, id: ({ assigns }) => String(assigns.name) });
  const node = await startNode(users);
  const [count, length] = [200, 10_000];
  const visit = async (n: number) => {
    const target = `/socket/websocket?vsn=2.0.0&name=${"n".repeat(length)}${n}`;
    (await node.connect({ target })).hangUp();
  };
  await visit(0);
  collectGarbage();
  const before = process.memoryUsage().heapUsed;
  for (let n = 0; n < count; n++) await visit(n);
  collectGarbage();
  expect(process.memoryUsage().heapUsed - before).toBeLessThan((count * length) / 2);
});
