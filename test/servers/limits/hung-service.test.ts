/** Every place in which a broadcast can wait for the application, in a process with a small heap. */
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { fixture, startProgram } from "../../support/program.js";
import { until } from "../../support/wait.js";

type Row = readonly [place: string, shape: string, users: number, connections?: number];

const rows: readonly Row[] = [
  ["intercept", "objects", 29],
  ["intercept", "lists", 29],
  ["intercept", "integer keys", 29],
  ["intercept", "text", 150],
  ["info", "objects", 29],
  ["intercept with history", "objects", 29],
  ["replay", "objects", 29],
  ["replay", "objects", 29, 1],
  ["room", "objects", 110],
  ["behind a handler", "text", 250],
  ["another subscriber", "objects", 29],
  ["info during the join", "objects", 29],
  ["listener", "objects", 29],
];

async function connect(port: string) {
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
  onTestFinished(() => socket.terminate());
  const events: string[] = [];
  const replied = new Set<string>();
  let refs = 0;

  socket.on("error", () => {});
  socket.on("message", (data) => {
    const [, ref, , event, payload] = JSON.parse(String(data));
    events.push(payload.response?.reason ?? event);
    if (event === "phx_reply") replied.add(ref);
  });
  await once(socket, "open");

  function send(topic: string, event: string, payload: object = {}): string {
    const ref = String(++refs);
    socket.send(JSON.stringify(["1", ref, topic, event, payload]));
    return ref;
  }

  async function ask(topic: string, event: string, payload?: object): Promise<void> {
    const ref = send(topic, event, payload);
    await until(() => replied.has(ref) || socket.readyState !== socket.OPEN, `a reply to ${event}`, 20_000);
    expect(replied, "the node has crashed").toContain(ref);
  }
  return { events, send, ask };
}

it.for(rows)(
  "a node survives a hung service: %s, %s, %i topics (row %#)",
  { timeout: 90_000 },
  async (row) => {
    const [place, shape, users, connections = users] = row;
    const args = ["--max-old-space-size=384", fixture("hung-service.mjs"), place, shape, String(users)];
    const node = startProgram(process.execPath, args);
    onTestFinished(() => void node.child.kill("SIGKILL"));
    const port = (await node.line("port ")).slice("port ".length);

    const control = await connect(port);
    await control.ask("control", "phx_join");
    await control.ask("healthy", "phx_join");
    const clients = await Promise.all(Array.from({ length: connections }, () => connect(port)));

    for (let n = 0; n < users; n++) {
      const client = clients[n % connections];
      const topic = `user:${n}`;

      if (place === "replay") await control.ask("control", "send", { topic });
      if (place === "info during the join") {
        client?.send(topic, "phx_join");
        await node.line(`joining ${topic}`);
      } else {
        await client?.ask(topic, "phx_join", place === "replay" ? { since: "-1" } : {});
      }
      if (place !== "replay") await control.ask("control", "send", { topic });
    }

    // A channel that doesn't use the service still gets large broadcasts.
    await control.ask("control", "send", { topic: "healthy" });
    await until(() => control.events.includes("report"), "the healthy channel gets its broadcast");

    if (place === "listener") await node.line("the healthy listener is called");
    if (place === "info during the join") await control.ask("control", "recover");

    const isTold = () =>
      clients.some(({ events }) => events.includes("phx_error") || events.includes("too many joins"));
    if (place === "listener") expect(node.stdout).toContain("onError subscribe");
    else await until(isTold, "a client is told");
    await until(() => node.stderr.includes("messageMemory"), "the limit is logged");
  },
);
