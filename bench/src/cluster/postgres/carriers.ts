import { createAdapter } from "@socket.io/postgres-adapter";
import pg from "pg";
import { createEndpoint, lineLogger, type PubSubAdapter, socket } from "simurgh";
import { postgresEngine } from "simurgh/postgres";
import { redis } from "simurgh/redis";
import { Server } from "socket.io";

export type CarrierName = "postgres engine" | "Socket.IO's adapter" | "Redis engine";

export type Message = {
  readonly from: number;
  /** Counts the messages of its sender, from 0. */
  readonly n: number;
  readonly dueUs: number;
  readonly body: string;
};

/** Takes messages from the application's code on one node to that on the others. */
export interface Carrier {
  send(message: Message): void;
  listen(listener: (message: Message) => void): void;
}

const TOPIC = "room:bench";
const EVENT = "shout";

export async function startCarrier(name: CarrierName, url: string): Promise<Carrier> {
  switch (name) {
    case "postgres engine":
      return startSimurgh(postgresEngine({ url, createTables: true }));
    case "Redis engine":
      return startSimurgh(redis({ url }));
    case "Socket.IO's adapter":
      return startSocketIo(url);
  }
}

async function startSimurgh(pubsub: PubSubAdapter): Promise<Carrier> {
  const endpoint = createEndpoint({
    name: `n${process.pid}@bench`,
    secretKeyBase: "the secret of a bench, which all of its nodes have",
    sockets: { "/socket": socket() },
    pubsub,
    logger: lineLogger({ level: "warn" }),
  });
  await endpoint.listen({ port: 0, host: "127.0.0.1" });

  return {
    send: (message) => endpoint.broadcast(TOPIC, EVENT, message),
    // Only `send` broadcasts to this topic.
    listen: (listener) => endpoint.subscribe(TOPIC, ({ payload }) => listener(payload as Message)),
  };
}

async function startSocketIo(url: string): Promise<Carrier> {
  const pool = new pg.Pool({ connectionString: url });
  await pool.query(
    "create table if not exists socket_io_attachments (id bigserial unique, created_at timestamptz default now(), payload bytea)",
  );
  const io = new Server({ adapter: createAdapter(pool, { errorHandler: console.error }) });

  return {
    send: (message) => io.serverSideEmit(EVENT, message),
    listen: (listener) => io.on(EVENT, listener),
  };
}
