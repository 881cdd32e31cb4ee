import { type ConnectionOptions, connect } from "@nats-io/transport-node";
import { freePort } from "../http.js";
import type { Server } from "../servers.js";
import { until } from "../wait.js";
import { type Broker, startNats } from "./brokers.js";

const JETSTREAM = "jetstream { store_dir: data }";

export function startJetStream(server: Server): Promise<Broker> {
  return startNats(server, JETSTREAM);
}

/** Calls the API of JetStream, such as `STREAM.INFO.name`. */
export async function askJetStream<Answer>(
  { port, login }: Broker & { readonly login?: ConnectionOptions },
  name: string,
  body: object = {},
): Promise<Answer> {
  const connection = await connect({ ...login, servers: `127.0.0.1:${port}` });

  try {
    const answer = (await connection.request(`$JS.API.${name}`, JSON.stringify(body))).json<
      Answer & { error?: object }
    >();
    if (answer.error !== undefined) throw new Error(JSON.stringify(answer.error));
    return answer;
  } finally {
    await connection.close();
  }
}

/** Starts three servers, which are named by their index: `n0`, `n1` and `n2`. */
export async function startJetStreamCluster(server: Server): Promise<Broker[]> {
  const ports = [await freePort(), await freePort(), await freePort()];
  const routes = ports.map((port) => `nats://127.0.0.1:${port}`).join(", ");
  const brokers: Broker[] = [];

  for (const [index, port] of ports.entries()) {
    const cluster = `cluster { name: test, listen: "127.0.0.1:${port}", routes: [${routes}] }`;
    brokers.push(await startNats(server, `server_name: n${index}\n${JETSTREAM}\n${cluster}`));
  }

  const probe = { name: "probe", num_replicas: 3 };
  for (const broker of brokers) {
    await until(
      () => askJetStream(broker, "STREAM.CREATE.probe", probe),
      "the cluster can create streams",
      60_000,
    );
  }
  return brokers;
}

/** Does what `nats stream backup` does, for each stream. Resolves with what `nats stream restore` does, after it has deleted the streams. */
export async function backUpStreams(server: Broker): Promise<() => Promise<void>> {
  const { streams } = await askJetStream<{ streams: string[] }>(server, "STREAM.NAMES");
  const snapshots = await Promise.all(streams.map((name) => takeSnapshot(server, name)));

  return async () => {
    for (const snapshot of snapshots) await restoreSnapshot(server, snapshot);
  };
}

interface Snapshot {
  readonly config: { readonly name: string };
  readonly state: object;
  readonly chunks: readonly Uint8Array[];
}

async function takeSnapshot(server: Broker, name: string): Promise<Snapshot> {
  const connection = await connect({ servers: `127.0.0.1:${server.port}` });
  const inbox = `snapshot.${name}`;
  const messages = connection.subscribe(inbox);
  await connection.flush();

  const request = { deliver_subject: inbox, no_consumers: true };
  const { config, state } = await askJetStream<Snapshot>(server, `STREAM.SNAPSHOT.${name}`, request);
  const chunks: Uint8Array[] = [];

  for await (const message of messages) {
    if (message.data.length === 0) break;
    chunks.push(message.data.slice());
    message.respond();
  }
  await connection.close();
  return { config, state, chunks };
}

async function restoreSnapshot(server: Broker, { config, state, chunks }: Snapshot): Promise<void> {
  await askJetStream(server, `STREAM.DELETE.${config.name}`);
  const target = await askJetStream<{ deliver_subject: string }>(server, `STREAM.RESTORE.${config.name}`, {
    config,
    state,
  });
  const connection = await connect({ servers: `127.0.0.1:${server.port}` });
  const send = (chunk: Uint8Array) => connection.request(target.deliver_subject, chunk, { timeout: 10_000 });

  for (const chunk of chunks) await send(chunk);
  const { error } = (await send(new Uint8Array())).json<{ error?: object }>();
  await connection.close();
  if (error !== undefined) throw new Error(JSON.stringify(error));
}
