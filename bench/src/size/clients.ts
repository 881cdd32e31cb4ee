import { setTimeout as pause } from "node:timers/promises";
import { maskedFrame, RawClient } from "../load/raw-client.js";
import { serve } from "../process.js";

const PATH = "/socket/websocket?vsn=2.0.0";
/** Number of concurrent connection attempts. */
const IN_FLIGHT = 64;
const CLIENTS_PER_ROOM = 20;
const RECEIVE_MS_MAX = 90_000;

interface Member {
  readonly client: RawClient;
  readonly port: number;
}

const members: (Member | undefined)[] = [];

async function join(client: RawClient, topic: string): Promise<void> {
  const answered = client.awaitFrame("phx_reply");
  client.send(maskedFrame(JSON.stringify([topic, "1", topic, "phx_join", {}])));
  await answered;
}

/** Each client joins a small room, and one with all others. */
async function enter(index: number, ports: readonly number[]): Promise<void> {
  const port = ports[index % ports.length] ?? 0;
  // With more than 14,000 connections between two addresses, Linux needs long to find a free port.
  const source = `127.1.${process.pid % 250}.${1 + (index % 8)}`;
  const client = await RawClient.open(port, PATH, source);
  await join(client, `room:${Math.floor(index / CLIENTS_PER_ROOM)}`);
  await join(client, "room:all");
  members[index] = { client, port };
}

/** Runs a number of tasks at a time. */
async function inLanes(indexes: readonly number[], run: (index: number) => Promise<void>): Promise<void> {
  let next = 0;
  const lane = async (): Promise<void> => {
    for (let index = indexes[next++]; index !== undefined; index = indexes[next++]) await run(index);
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, lane));
}

/** Resolves with the time at which the last client has received the text. */
async function receive(text: string): Promise<number> {
  const waiting = new Set(members);
  const all = members.map((member) => member?.client.awaitFrame(text).then(() => waiting.delete(member)));
  await Promise.race([Promise.all(all), pause(RECEIVE_MS_MAX)]);
  if (waiting.size === 0) return Date.now();

  const nodes = new Set([...waiting].map((member) => member?.port)).size;
  const closed = [...waiting].filter((member) => !member?.client.open).length;
  throw new Error(`${waiting.size} clients of ${nodes} nodes lack "${text}"; ${closed} of them are closed`);
}

serve(async (request) => {
  // The bench sends requests of these types.
  const ports = request.ports as readonly number[];
  if (request.ask === "connect") {
    const indexes = Array.from({ length: Number(request.count) }, (_, at) => at);
    return inLanes(indexes, (index) => enter(index, ports));
  }
  if (request.ask === "receive") return receive(String(request.text));
  if (request.ask === "move") {
    const lost = members.flatMap((member, at) => (member?.port === Number(request.from) ? at : []));
    await inLanes(lost, async (index) => {
      members[index]?.client.close();
      await enter(index, ports);
    });
    return lost.length;
  }
  throw new Error(`unknown request ${JSON.stringify(request)}`);
});
