import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { connect } from "@nats-io/transport-node";
import { afterAll, describe, expect, onTestFinished, test } from "vitest";
import { nats } from "../../../src/adapters/nats/nats-engine.js";
import type { SimurghError } from "../../../src/shared/errors.js";
import { Authority } from "../../support/auth/certificates.js";
import { type Broker, type Files, startNats } from "../../support/brokers/brokers.js";
import { type EngineNode, startEngineNode } from "../../support/engines/engine-node.js";
import { freePort } from "../../support/http.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const server = requireServer("nats-server");
const openssl = requireServer("openssl");

/** Waits for a broker, and stops it after the test. */
const stopAfterTest = async (starting: Promise<Broker>) => {
  const broker = await starting;
  onTestFinished(() => broker.end());
  return broker;
};

/** Starts a NATS cluster of two servers. */
async function startTwo(config = "", files: Files = {}): Promise<[Broker, Broker]> {
  const [first, second] = [await freePort(), await freePort()];
  const cluster = (own: number, other: number) =>
    `cluster { name: c, listen: "127.0.0.1:${own}", routes: ["nats://127.0.0.1:${other}"] }\n${config}`;
  const brokers = [
    await stopAfterTest(startNats(server, cluster(first, second), files)),
    await stopAfterTest(startNats(server, cluster(second, first), files)),
  ] as const;
  await until(
    () => brokers.every(({ output }) => output.includes("Route connection created")),
    "the servers are connected",
  );
  return [...brokers];
}

describe.skipIf(server.missing)("the nats engine on a cluster of servers", () => {
  test("delivers messages between nodes on different servers in order", async () => {
    const [one, two] = await startTwo();
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${one.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${two.port}` }));
    await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "the nodes are connected");
    await b.adapter.subscribe("room:far");
    // The subscription reaches the other server shortly after its own server has confirmed it.
    await until(() => {
      a.say("room:far", "there?");
      return b.texts("room:far").length > 0;
    }, "the subscription is known to both servers");
    for (let i = 0; i < 500; i++) a.say("room:far", `${i}`);
    await until(() => b.texts("room:far").includes("499"), "the last message is received");
    const numbers = b.texts("room:far").filter((text) => text !== "there?");
    expect(numbers).toEqual(Array.from({ length: 500 }, (_, i) => `${i}`));
  });

  test("reconnects to another server of the cluster that is not in its options", async () => {
    const [one, two] = await startTwo();
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${one.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${two.port}` }));
    await b.adapter.subscribe("room:far");
    await one.kill();
    await until(() => a.happened.includes("engine_up"), "the node has reconnected");
    await until(() => {
      a.say("room:far", "hello");
      return b.texts("room:far").length > 0;
    }, "the message is received");
    expect(a.lines.at(-1)?.fields).toMatchObject({ broker: `127.0.0.1:${two.port}` });
  });
});

describe.skipIf(server.missing)("the nats engine when its server stops in lame duck mode", () => {
  test("uses another server, and neither loses nor repeats a message", async () => {
    const [one, two] = await startTwo("lame_duck_grace_period: 5s, lame_duck_duration: 30s");
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${one.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${two.port}` }));
    await until(() => a.adapter.nodes().length + b.adapter.nodes().length === 2, "the nodes are connected");
    await Promise.all([a.adapter.subscribe("room:1"), b.adapter.subscribe("room:1")]);
    let sent = 0;
    const say = () => {
      sent += 1;
      for (const node of [a, b]) node.say("room:1", `${node.name} ${sent}`);
    };
    // The subscriptions reach the other server shortly after their own server has confirmed them.
    await until(() => {
      say();
      return a.texts("room:1").length > 0 && b.texts("room:1").length > 0;
    }, "the subscriptions are known to both servers");
    const first = sent + 1;
    const timer = setInterval(say, 1);
    onTestFinished(() => clearInterval(timer));
    process.kill(one.pid, "SIGUSR2");
    const moved = () => a.lines.find(({ message }) => message.includes("another one is used"));
    await until(moved, "the node uses the other server");
    // The first link closes half a second later.
    const movedAt = sent;
    await until(() => sent > movedAt + 700, "more messages are sent");
    clearInterval(timer);
    const expected = (from: string) =>
      Array.from({ length: sent - first + 1 }, (_, at) => `${from} ${first + at}`);
    const after = (texts: string[]) => texts.filter((text) => Number(text.split(" ")[1]) >= first);
    const hasLast = (node: EngineNode, from: string) => node.texts("room:1").includes(`${from} ${sent}`);
    await until(() => hasLast(b, "a@test") && hasLast(a, "b@test"), "the last messages arrive");
    expect(after(b.texts("room:1"))).toEqual(expected("a@test"));
    expect(after(a.texts("room:1"))).toEqual(expected("b@test"));
    expect([a.happened, b.happened]).toEqual([["node_up"], ["node_up"]]);
  });
});

describe.skipIf(server.missing)("the nats engine when its server has told a lower `max_payload`", () => {
  test("refuses what is too large, and stays connected", async () => {
    const [one, two] = await startTwo("max_payload: 100000");
    const servers = `127.0.0.1:${one.port}`;
    const start = (name: string) => startEngineNode(name, nats({ servers }));
    const nodes = [await start("a@test"), await start("b@test"), await start("c@test")] as const;
    await until(() => nodes.every(({ adapter }) => adapter.nodes().length === 2), "the nodes are connected");
    await nodes[2].adapter.subscribe("room:1");

    const path = join(one.folder, "nats.conf");
    writeFileSync(path, readFileSync(path, "utf8").replace("100000", "5000"));
    process.kill(one.pid, "SIGHUP");
    await until(() => one.output.includes("Reloaded server configuration"), "the server has a lower limit");
    const client = await connect({ servers });
    onTestFinished(() => client.close());
    let isTold = false;
    void (async () => {
      for await (const { type } of client.status()) isTold ||= type === "update";
    })();
    // The server tells its clients that the other one is gone, and its limit.
    await two.kill();
    await until(() => isTold, "the clients know the lower limit");
    await Promise.all(nodes.map(({ adapter }) => adapter.subscribe("room:2")));

    const copy = (bytes: number) =>
      nodes[0].adapter.publishCopy?.("room:1", new Uint8Array(bytes), () => true);
    expect(() => copy(6_000)).toThrow("more than 5000");
    expect(() => nodes[0].say("room:1", "x".repeat(6_000))).toThrow("more than 5000");
    copy(4_000);
    await until(() => nodes[2].texts("room:1").length > 0, "the small message arrives");
    expect(nodes[2].texts("room:1").map(({ length }) => length)).toEqual([4_000]);
    expect(nodes.map(({ happened }) => happened)).toEqual(nodes.map(() => ["node_up", "node_up"]));
  });
});

describe.skipIf(server.missing)("the nats engine with a configured server", () => {
  test("receives all topics if the server allows fewer subscriptions", async () => {
    const broker = await stopAfterTest(startNats(server, "max_subscriptions: 10"));
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    const topics = Array.from({ length: 30 }, (_, n) => `room:${n}`);
    for (let at = 0; at < topics.length; at += 6)
      await Promise.all(topics.slice(at, at + 6).map((topic) => b.adapter.subscribe(topic)));
    b.adapter.unsubscribe("room:3");
    await b.adapter.subscribe("room:last");
    for (const topic of [...topics, "room:last"]) a.say(topic, "hello");
    await until(() => b.texts("room:last").length > 0, "the last message arrives");
    const received = topics.map((topic) => b.texts(topic).length);
    expect(received).toEqual(topics.map((topic) => (topic === "room:3" ? 0 : 1)));
    expect(b.lines.map(({ fields }) => fields.reason)).toEqual([
      expect.stringContaining("maximum subscriptions exceeded"),
    ]);
  });

  test("loses no message when the server allows no more subscriptions", async () => {
    const broker = await stopAfterTest(startNats(server, "max_subscriptions: 5000"));
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    await Promise.all(Array.from({ length: 4_990 }, (_, n) => b.adapter.subscribe(`room:${n}`)));
    const sent: string[] = [];
    const timer = setInterval(() => {
      sent.push(`${sent.length}`);
      a.say("room:9", `${sent.length - 1}`);
    }, 1);
    onTestFinished(() => clearInterval(timer));
    for (let n = 0; n < 20; n++) await b.adapter.subscribe(`more:${n}`);
    await until(() => b.lines.length > 0 && sent.length > 50, "the server has refused subscriptions");
    clearInterval(timer);
    await until(() => b.texts("room:9").includes(`${sent.length - 1}`), "the last message arrives");
    expect(b.texts("room:9")).toEqual(sent);
  });

  test("rejects messages above `max_payload` of the server", async () => {
    const broker = await stopAfterTest(startNats(server, "max_payload: 1000"));
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    a.adapter.publish("room:small", new Uint8Array(1_000));
    const tooLarge = () => a.adapter.publish("room:small", new Uint8Array(1_001));
    expect(tooLarge).toThrow(expect.objectContaining({ code: "payload_too_large" }));
    expect([a.stat("messages_out"), a.happened]).toEqual([1, []]);
  });

  test("loses only the messages above a limit that a reload has lowered", async () => {
    const broker = await stopAfterTest(startNats(server, "max_payload: 100000"));
    const a = await startEngineNode("a@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    const b = await startEngineNode("b@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    await b.adapter.subscribe("room:1");
    writeFileSync(join(broker.folder, "nats.conf"), `listen: 127.0.0.1:${broker.port}\nmax_payload: 5000\n`);
    process.kill(broker.pid, "SIGHUP");
    await until(
      () => broker.output.includes("Reloaded server configuration"),
      "the server has a lower limit",
    );
    for (let n = 0; n < 100; n++) a.say("room:1", n === 50 ? "x".repeat(6_000) : `${n} ${" ".repeat(2_000)}`);
    await until(() => b.texts("room:1").length >= 99, "all other messages arrive");
    const expected = Array.from({ length: 100 }, (_unused, n) => n).filter((n) => n !== 50);
    expect(b.texts("room:1").map((text) => Number.parseInt(text, 10))).toEqual(expected);
    expect(a.happened).toContain("engine_down");
    expect(() => a.say("room:1", "x".repeat(6_000))).toThrow("more than 5000");
  });

  test("authenticates with the token in its URL", async () => {
    const broker = await stopAfterTest(startNats(server, 'authorization { token: "s3cret" }'));
    const a = await startEngineNode("a@test", nats({ servers: `nats://s3cret@127.0.0.1:${broker.port}` }));
    expect(a.adapter.healthy).toBe(true);
    const withoutToken = startEngineNode("b@test", nats({ servers: `127.0.0.1:${broker.port}` }));
    await expect(withoutToken).rejects.toMatchObject({
      code: "engine_refused",
      message: expect.stringMatching(
        /^engine_refused: 127.*Authorization Violation; check .*client\.authenticator$/,
      ),
    });
  });

  test("logs topics without permission, and delivers the others", async () => {
    const user = `{ user: a, password: b, permissions: { subscribe: ["simurgh.n.>", "simurgh.n", "simurgh.t.open"] } }`;
    const broker = await stopAfterTest(startNats(server, `authorization { users: [${user}] }`));
    const servers = `nats://a:b@127.0.0.1:${broker.port}`;
    const a = await startEngineNode("a@test", nats({ servers }));
    const b = await startEngineNode("b@test", nats({ servers }));
    await Promise.all([b.adapter.subscribe("closed"), b.adapter.subscribe("open")]);
    a.say("closed", "hello");
    a.say("open", "hello");
    const denied = () => b.lines.flatMap(({ fields }) => fields.operation ?? []);
    await until(
      () => b.texts("open").length > 0 && denied().length > 0,
      "one topic is delivered, one denied",
    );
    expect([b.texts("closed"), b.adapter.healthy]).toEqual([[], true]);
    expect(denied()).toEqual(["subscription simurgh.t.closed"]);
  });
});

describe.skipIf(server.missing || openssl.missing)("the nats engine with TLS", () => {
  const authority = new Authority(openssl.path);
  afterAll(() => authority.dispose());
  const files = () => {
    const { cert, key } = authority.issue("IP:127.0.0.1");
    return { "cert.pem": cert, "key.pem": key, "ca.pem": authority.ca };
  };
  const tls = (more = "") => `tls { cert_file: cert.pem, key_file: key.pem, ca_file: ca.pem${more} }`;

  test("connects only if the certificate authority of the server is trusted", async () => {
    const broker = await stopAfterTest(startNats(server, tls(), files()));
    const servers = `tls://127.0.0.1:${broker.port}`;
    const a = await startEngineNode("a@test", nats({ servers, client: { tls: { ca: authority.ca } } }));
    expect(a.adapter.healthy).toBe(true);
    const refused = startEngineNode("b@test", nats({ servers }));
    const error: SimurghError = await refused.catch((thrown) => thrown);
    expect(error.code).toBe("engine_refused");
  });

  test("uses another server of the cluster, whose certificate has the configured name", async () => {
    const { cert, key } = authority.issue("DNS:localhost");
    const [one, two] = await startTwo(tls(), { "cert.pem": cert, "key.pem": key, "ca.pem": authority.ca });
    const client = { tls: { ca: authority.ca } };
    const a = await startEngineNode("a@test", nats({ servers: `tls://localhost:${one.port}`, client }));
    await one.kill();
    await until(() => a.happened.includes("engine_up"), "the node has reconnected");
    expect(a.lines.at(-1)?.fields).toMatchObject({ broker: `127.0.0.1:${two.port}` });
    const refused = startEngineNode("b@test", nats({ servers: `tls://127.0.0.1:${two.port}`, client }));
    await expect(refused).rejects.toMatchObject({ code: "engine_refused" });
  });

  test("sends its client certificate if the server requires one", async () => {
    const broker = await stopAfterTest(startNats(server, tls(", verify: true"), files()));
    const servers = `tls://127.0.0.1:${broker.port}`;
    const own = authority.issue("DNS:a.test");
    const client = { tls: { ca: authority.ca, ...own } };
    const a = await startEngineNode("a@test", nats({ servers, client }));
    expect(a.adapter.healthy).toBe(true);
  });
});
