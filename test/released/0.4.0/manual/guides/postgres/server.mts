// server.mts
import pg from "pg";
import { channel, createEndpoint, socket } from "simurgh";
import { postgres } from "simurgh/postgres";

interface Message {
  id: number;
  body: string;
}

const url = process.env.DATABASE_URL ?? "";
const database = new pg.Pool({ connectionString: url });
database.on("error", console.error); // otherwise a restart of the database ends this process

async function latest(): Promise<Message[]> {
  const { rows } = await database.query(
    "select to_jsonb(m) as message from messages m order by id desc limit 50",
  );
  return rows.map(({ message }) => message).reverse();
}

const messages = channel<{ latest: { messages: Message[] }; inserted: Message }>()
  .history("inserted")
  .join((ch) => ch.afterJoin(async () => ch.push("latest", { messages: await latest() })));
const app = socket().channel("messages", messages);
export type App = typeof app;

const endpoint = createEndpoint({ sockets: { "/socket": app }, outbox: postgres({ url }) });
await endpoint.listen({ port: 4000 });
