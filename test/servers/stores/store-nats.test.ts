import { connect } from "@nats-io/transport-node";
import { natsStore } from "simurgh/nats";
import { roomStoreCases } from "simurgh/testing";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { type Broker, startNats } from "../../support/brokers/brokers.js";
import { askJetStream, startJetStream, startJetStreamCluster } from "../../support/brokers/jetstream.js";
import { pushThrough } from "../../support/history/store-history.js";
import { requireServer } from "../../support/servers.js";
import { newPrefix, openerOf, openRooms, writeAfter } from "../../support/stores/room-stores.js";
import { until } from "../../support/wait.js";

const natsServer = requireServer("nats-server");

interface StreamInfo {
  readonly config: { readonly num_replicas: number };
  readonly state: { readonly messages: number };
  readonly cluster: { readonly leader: string };
}

function storeAt(brokers: readonly Broker[], prefix = newPrefix()) {
  return natsStore({ servers: brokers.map(({ port }) => `127.0.0.1:${port}`), prefix });
}

describe.skipIf(natsServer.missing)("the room store in JetStream", () => {
  let server: Broker;
  const infoOf = (stream: string) => askJetStream<StreamInfo>(server, `STREAM.INFO.${stream}`);

  beforeAll(async () => {
    server = await startJetStream(natsServer);
  });
  afterAll(() => server.end());

  it.each(roomStoreCases(openerOf((prefix) => storeAt([server], prefix))))("$name", ({ run }) => run());

  it("reads a long log in batches if the server limits their size", async () => {
    const limited = await startNats(
      natsServer,
      "jetstream { store_dir: data, limits { max_request_batch: 20 } }",
    );
    onTestFinished(() => limited.end());
    const rooms = await openRooms(storeAt([limited]));
    const writes = [writeAfter()];
    while (writes.length < 200) writes.push(writeAfter(writes.at(-1)));
    for (const write of writes) await rooms.write(write);

    const observer = await connect({ servers: `127.0.0.1:${limited.port}` });
    onTestFinished(() => observer.close());
    const singleReads = observer.subscribe("$JS.API.STREAM.MSG.GET.*");
    await observer.flush();

    expect(await rooms.log("room:1", 0)).toEqual(writes.map(({ entry }) => entry));
    await observer.flush();
    expect(singleReads.getReceived()).toBeLessThan(50);
  });

  it("finds a room whose time was put off, with one marker however many nodes look", async () => {
    const store = storeAt([server], "postponed");
    const [first, second] = await Promise.all([openRooms(store), openRooms(store)]);
    const nowMs = Date.now();
    const laterMs = nowMs + 3_600_000;

    const early = writeAfter(undefined, { dueAtMs: nowMs });
    await first.write(early);
    await first.write(writeAfter(early, { dueAtMs: laterMs }));

    expect(await Promise.all([first.due(0, nowMs, 10), second.due(0, nowMs, 10)])).toEqual([[], []]);
    expect((await infoOf("postponed_due")).state.messages).toBe(1);
    expect(await second.due(0, laterMs, 10)).toEqual([{ room: early.room, dueAtMs: laterMs }]);
  });

  it("finds many due rooms while other nodes look, and leaves no marker of removed ones", async () => {
    const store = storeAt([server], "many");
    const [writer, reader] = await Promise.all([openRooms(store), openRooms(store)]);
    const writes = Array.from({ length: 100 }, (_, index) =>
      writeAfter(undefined, { room: `room:${index}`, dueAtMs: 1 }),
    );

    await Promise.all(
      writes.flatMap((write, index) => [writer.write(write), index % 20 === 0 && reader.due(0, 1, 500)]),
    );
    expect(await (await openRooms(store)).due(0, 1, 500)).toHaveLength(writes.length);

    await Promise.all(writes.map((write) => writer.write(writeAfter(write))));
    expect(await reader.due(0, 1, 500)).toEqual([]);
    expect((await infoOf("many_due")).state.messages).toBe(0);
  });

  it("refuses a record above max_payload, and goes on", async () => {
    const rooms = await openRooms(storeAt([server]));

    await expect(rooms.write(writeAfter(undefined, { record: "1".repeat(1_100_000) }))).rejects.toThrow(
      "raise max_payload",
    );
    expect(await rooms.write(writeAfter())).toBe(true);
  });

  it("refuses a stream whose limits would drop rooms", async () => {
    await openRooms(storeAt([server], "edited"));
    const { config } = await infoOf("edited_rooms");
    await askJetStream(server, "STREAM.UPDATE.edited_rooms", { ...config, max_msgs: 100 });

    await expect(openRooms(storeAt([server], "edited"))).rejects.toThrow("set discard to new");
  });

  it("says what to do if the server has no JetStream", async () => {
    const plain = await startNats(natsServer);
    onTestFinished(() => plain.end());

    await expect(openRooms(storeAt([plain]))).rejects.toThrow("start the server with --jetstream");
  });

  it("has its rooms, and another epoch, after the server was killed", async () => {
    const rooms = await openRooms(storeAt([server]));
    const write = writeAfter(undefined, { dueAtMs: 1 });
    await rooms.write(write);
    const before = await rooms.read(write.room);

    await server.kill();
    await expect(rooms.read(write.room)).rejects.toThrow();
    await server.restart();

    const after = await until(() => rooms.read(write.room), "the store answers");
    expect(after.record).toBe(write.record);
    expect(after.epoch).not.toBe(before.epoch);
    expect(await rooms.due(0, 1, 10)).toHaveLength(1);
    expect(await rooms.write(writeAfter(write))).toBe(true);
  });
});

describe.skipIf(natsServer.missing)("the store on three NATS servers", () => {
  let servers: Broker[];

  beforeAll(async () => {
    servers = await startJetStreamCluster(natsServer);
  });
  afterAll(() => Promise.all(servers.map((server) => server.end())));

  const races = roomStoreCases(openerOf((prefix) => storeAt(servers, prefix))).filter(({ name }) =>
    /one of several writers|entries after a version|begin anew|tells its time|`list`|`eraseLog`/.test(name),
  );
  it.each(races)("$name", ({ run }) => run());

  it("loses no room and no message, and keeps its epoch, when a leader is killed", async () => {
    const rooms = await openRooms(storeAt(servers, "killed"));
    const write = writeAfter();
    await rooms.write(write);
    const before = await rooms.read(write.room);

    const [anyServer = expect.fail("no server")] = servers;
    await pushThrough(storeAt(servers, "killed"), async () => {
      const { config, cluster } = await askJetStream<StreamInfo>(anyServer, "STREAM.INFO.killed_history");
      expect(config.num_replicas).toBe(3);
      await servers[Number(cluster.leader.slice(1))]?.kill();
    });

    expect(await until(() => rooms.read(write.room), "another server leads", 90_000)).toEqual(before);
    await until(() => rooms.write(writeAfter(write)), "a write succeeds", 60_000);
  });
});
