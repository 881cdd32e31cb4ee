import { Presence, type Socket } from "phoenix";
import { afterEach, describe, expect, it } from "vitest";
import { collect, outcome, phoenixVariants } from "../../support/clients/phoenix-clients.js";
import { testFolder } from "../../support/fleet/secret-fleet.js";
import { freePort } from "../../support/http.js";
import { fixture, type Program, startProgram } from "../../support/program.js";
import { lastRelease, moduleOf } from "../../support/releases/releases.js";
import { until } from "../../support/wait.js";

const [older, newer] = [lastRelease, "this one"];

interface Node {
  readonly name: string;
  readonly port: number;
  readonly program: Program;
}

const programs: Program[] = [];
const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.disconnect();
  for (const { child } of programs) child.kill("SIGKILL");
  await Promise.all(programs.splice(0).map(({ ended }) => ended));
});

/** Starts one node for each release, with the patterns of the topics that it keeps. */
async function start(nodes: readonly (readonly [version: string, keeps: string])[]): Promise<Node[]> {
  const ports = await Promise.all(nodes.map(() => freePort()));
  const FOLDER = testFolder();
  const started = nodes.map(async ([version, KEEPS], at) => {
    const name = `n${at + 1}`;
    const PEERS = ports.map((port) => `127.0.0.1:${port}`).join();
    const env = {
      RELEASE: moduleOf(version),
      NAME: name,
      MESH_PORT: String(ports[at]),
      PEERS,
      KEEPS,
      FOLDER,
    };
    const program = startProgram(process.execPath, [fixture("release-node.mjs")], env);
    programs.push(program);

    return { name, program, port: Number((await program.line("listens")).split(" ")[1]) };
  });
  return Promise.all(started);
}

async function enter({ port }: Node, user: string, topic = "room:1", since = "") {
  const authToken = `${user} ${Math.floor(Date.now() / 1_000) - 60}`;
  const socket = phoenixVariants[0]?.connect(port, { authToken });
  if (socket === undefined) throw new Error("there is no client");
  sockets.push(socket);
  const positions: string[] = [];
  const closes: number[] = [];
  // phoenix.js passes the event of the WebSocket.
  socket.onClose((event: unknown) => void closes.push((event as CloseEvent).code));
  const channel = socket.channel(topic, { since });
  channel.onMessage = (_event, payload, ref) => {
    if (/^[a-z]/.test(ref ?? "")) positions.push(ref ?? "");
    return payload;
  };
  const said = collect(channel, "said");
  const history = collect(channel, "history");
  const presence = new Presence(channel);
  expect((await outcome(channel.join()))[0]).toBe("ok");
  const say = async (n: number) => expect((await outcome(channel.push("say", { user, n })))[0]).toBe("ok");
  return { socket, channel, said, history, presence, closes, say, position: () => positions.at(-1) ?? "" };
}

type Client = Awaited<ReturnType<typeof enter>>;

/** Each client says three numbers. Every client must receive all of them once, and those of each client in order. */
async function talk(clients: readonly (readonly [user: string, client: Client])[]): Promise<void> {
  const before = clients.map(([, { said }]) => said.length);
  for (const n of [1, 2, 3]) await Promise.all(clients.map(([, client]) => client.say(n)));
  const count = 3 * clients.length;
  const received = () => clients.map(([, { said }], at) => said.slice(before[at]));
  await until(() => received().every(({ length }) => length >= count), "all clients receive all messages");
  for (const messages of received()) {
    const numbersOf = (from: string) =>
      messages.flatMap((one) => ((one as { user: string }).user === from ? (one as { n: number }).n : []));
    expect(clients.map(([user]) => numbersOf(user))).toEqual(clients.map(() => [1, 2, 3]));
  }
}

describe("nodes of the last release and this one in one cluster", () => {
  it("share messages, presence, history, revocations and drains", async () => {
    const [old, young, another] = (await start([
      [older, "room:*"],
      [newer, "room:*"],
      [older, "room:*"],
    ])) as [Node, Node, Node];
    const ann = await enter(old, "ann");
    const bob = await enter(young, "bob");
    await talk([
      ["ann", ann],
      ["bob", bob],
    ]);
    const present = ({ presence }: Client) =>
      presence
        .list((user) => user)
        .sort()
        .join();
    await until(() => [ann, bob].every((client) => present(client) === "ann,bob"), "both list both users");

    // The client continues at the other node after the older one has drained.
    const since = ann.position();
    ann.channel.push("drain", {});
    await until(() => ann.closes.length > 0, "the client is disconnected");
    ann.socket.disconnect();
    await old.program.ended;
    await bob.say(4);
    const back = await enter(young, "ann", "room:1", since);
    await until(() => back.said.length === 1, "the missed message arrives");
    expect([back.history, back.said]).toEqual([[{ recovered: true, count: 1 }], [{ user: "bob", n: 4 }]]);

    const cat = await enter(another, "cat");
    cat.channel.push("revoke", { user: "bob" });
    await until(() => bob.closes.includes(4003), "the user is signed out");
  });

  it("deliver kept messages also where the channel has no history yet", async () => {
    const nodes = await start([
      [older, ""],
      [newer, "room:*"],
      [newer, "room:*"],
    ]);
    const clients = await Promise.all(
      nodes.map(async (node) => [node.name, await enter(node, node.name)] as const),
    );
    await talk(clients);
  });
});
