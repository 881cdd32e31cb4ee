import { pathToFileURL } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import * as thisClient from "../../../src/client.js";
import { EndpointCore } from "../../../src/endpoint/endpoint.js";
import { silentLogger } from "../../../src/system/logger.js";
import { freePort } from "../../support/http.js";
import { psql } from "../../support/postgres/postgres.js";
import { fixture } from "../../support/program.js";
import { lastRelease, loadRelease, type Release, readStored } from "../../support/releases/releases.js";
import { joinAsAnn, storedApp, thisRelease } from "../../support/releases/stored-app.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";
import { until } from "../../support/wait.js";

const topic = "notes:1";

type Engine = "mesh" | "postgres";

/** Each store beside the mesh, and PostgreSQL alone. */
const setups = lastingStores.flatMap((lasting) => {
  const engines: Engine[] = lasting.name === "postgres" ? ["mesh", "postgres"] : ["mesh"];
  return engines.map((engine) => ({ lasting, engine }));
});

/** As in a deploy: a node of the last release runs. `startNewer` runs the migration, and then starts a node of today. */
async function startOlder({ name, start, open }: LastingStore, engine: Engine) {
  const server = await start();
  onTestFinished(() => server.end());
  const meshPorts = [await freePort(), await freePort()] as const;

  async function startNode(release: Release, meshPort: number, sql: string) {
    if (name === "postgres") await psql(server.address, sql);

    const secret = "a secret of enough bytes for all of them";
    const peers = meshPorts.map((port) => `127.0.0.1:${port}`);
    const pubsub =
      engine === "mesh"
        ? release.mesh({ secret, listen: { port: meshPort }, peers })
        : release.postgresEngine({ secret, url: server.address });
    const store = open(release, server.address);
    const endpoint = storedApp(release, {
      name: `n${meshPort}`,
      pubsub,
      store,
      history: {},
      logger: silentLogger,
    });

    const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => endpoint.stop());
    return { endpoint, port, room: endpoint.room(topic) };
  }

  const release = await loadRelease(lastRelease);
  const older = await startNode(release, meshPorts[0], readStored(lastRelease, "postgres-install.sql"));

  async function startNewer() {
    const newer = await startNode(thisRelease, meshPorts[1], thisRelease.installSql());
    await until(
      () => [older, newer].every(({ endpoint }) => endpoint.nodes().length === 1),
      "they are linked",
    );
    return newer;
  }
  return { server, older, startNewer };
}

/** The file store of the last release has no history, so it gets that of this one, as a custom store. */
function withHistory(lasting: LastingStore): LastingStore {
  if (lasting.name !== "files") return lasting;

  const open: LastingStore["open"] = (release, address) => ({
    ...lasting.open(thisRelease, address),
    ...lasting.open(release, address),
    name: "custom",
  });
  return { ...lasting, open };
}

async function enter({ connect }: typeof thisClient, port: number) {
  const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
  onTestFinished(() => client.disconnect());

  const room = client.channel(topic);
  const noted: string[] = [];
  room.on("noted", (payload: unknown) => void noted.push(Object(payload).text));
  await room.join({ since: "" });

  return { room, noted, texts: (): string[] => Object(room.state).texts ?? [] };
}

describe("nodes of the last release and this one", () => {
  for (const { lasting, engine } of setups) {
    const { name, program } = lasting;
    const setup = `${name}, with the engine ${engine}`;
    const isMissing = program !== undefined && requireServer(program).missing;

    it.skipIf(isMissing)(`lose nothing of the pushes during the deploy, in ${setup}`, async () => {
      const { server, older, startNewer } = await startOlder(lasting, engine);
      const client = thisClient.connect(`ws://127.0.0.1:${older.port}/socket`, { transport: WebSocket });
      onTestFinished(() => client.disconnect());

      const [notes, chat] = [client.channel(topic), client.channel("chat:1")];
      const seen = { said: [] as string[], gaps: 0 };
      notes.on("room_gap", () => void seen.gaps++);
      chat.onHistory(({ recovered }) => void (recovered || seen.gaps++));
      chat.on("said", (payload: unknown) => void seen.said.push(Object(payload).text));
      await Promise.all([notes.join(), chat.join()]);

      const pushed: string[] = [];
      let isDeploying = true;
      async function pushMeanwhile(): Promise<void> {
        while (isDeploying) {
          const text = String(pushed.length);
          pushed.push(text);
          await Promise.all([notes.push("write", { text }), chat.push("say", { text })]);
        }
      }
      async function deploy() {
        try {
          // A migration may run more than once.
          if (name === "postgres")
            for (const _round of [1, 2, 3]) await psql(server.address, thisRelease.installSql());
          return await startNewer();
        } finally {
          isDeploying = false;
        }
      }
      const [newer] = await Promise.all([deploy(), pushMeanwhile()]);

      await until(() => seen.said.length >= pushed.length, "all messages have arrived");
      expect(seen).toEqual({ said: pushed, gaps: 0 });
      expect(await newer.room.state()).toEqual({ texts: pushed });
    });

    it.skipIf(isMissing)(`store a room's push once if each gets a copy, in ${setup}`, async () => {
      const { older, startNewer } = await startOlder(withHistory(lasting), engine);
      const newer = await startNewer();
      const rounds = { "older first": [older, newer], "newer first": [newer, older] };

      for (const [text, nodes] of Object.entries(rounds)) {
        for (const { port } of nodes) {
          const ann = await joinAsAnn(port, topic);
          expect(await ann.push(text.slice(0, 5), "say", { text })).toMatchObject({ status: "ok" });
          ann.close();
        }
      }

      for (const { endpoint } of [older, newer]) {
        const { messages } = await endpoint.history(topic, "-20");
        expect(messages.map(({ payload }) => Object(payload).text)).toEqual(Object.keys(rounds));
      }
    });

    it.skipIf(isMissing)(`get all broadcasts of a room's channels, in ${setup}`, async () => {
      const { older, startNewer } = await startOlder(withHistory(lasting), engine);
      const newer = await startNewer();
      const pages = [await enter(thisClient, older.port), await enter(thisClient, newer.port)];
      let heard = 0;
      for (const { room } of pages) room.on("waved", () => void heard++);
      const { statuses } = newer.endpoint instanceof EndpointCore ? newer.endpoint : expect.fail();

      // Right after the newer node's start, and once it knows the releases of all nodes.
      for (const expected of [4, 8]) {
        await Promise.all(pages.map(({ room }) => room.push("wave", {})));
        await until(() => heard >= expected && !statuses?.awaitsOthers, "both clients have both");
        const { own } = statuses ?? {};
        await until(() => statuses?.own !== own, "a period has passed");
        expect(heard).toBe(expected);
      }
    });

    it.skipIf(isMissing)(`share rooms and history in ${setup}`, async () => {
      const { older, startNewer } = await startOlder(withHistory(lasting), engine);
      const newer = await startNewer();
      const olderClient = await import(pathToFileURL(fixture(`release-clients/${lastRelease}.mjs`)).href);
      const pages = [await enter(thisClient, older.port), await enter(olderClient, newer.port)];

      // Both sides act at the same time.
      const pushed = pages.map((_, side) => [1, 2, 3, 4, 5].map((n) => `${side}: ${n}`));
      const pushes = pages.flatMap(({ room }, side) =>
        (pushed[side] ?? []).flatMap((text) => [
          room.push("write", { text }),
          room.push("announce", { text }),
        ]),
      );
      await Promise.all(pushes);

      // Each side repeats what the other one has answered.
      const call = ({ room }: typeof older) => room.call("write", { text: "call" }, { id: "1" });
      expect(await call(older)).toEqual({ status: "ok", response: { count: 11 } });
      expect(await call(newer)).toEqual({ status: "ok", response: { count: 11 } });

      for (const { port } of [newer, older]) {
        const ann = await joinAsAnn(port, topic);
        expect(await ann.push("1", "write", { text: "push" })).toEqual({
          status: "ok",
          response: { count: 12 },
        });
        ann.close();
      }

      await older.room.call("schedule", { delayMs: 0, key: "bell" });
      await newer.room.call("begin", {});

      const others = ["call", "push", "timer bell", "attempt 1 of job"];
      const isComplete = () => pages.every(({ texts, noted }) => texts().length >= 14 && noted.length >= 10);
      await until(isComplete, "both clients have all changes");

      const kept = await older.endpoint.history(topic, "-20");
      for (const { texts, noted } of pages) {
        expect(await older.room.state()).toEqual({ texts: texts() });
        expect(texts().toSorted()).toEqual([...pushed.flat(), ...others].sort());
        expect(noted).toEqual(kept.messages.map(({ payload }) => Object(payload).text));
        expect(noted.toSorted()).toEqual(pushed.flat());
      }

      // The newer node goes on alone, and knows the positions of the older one.
      await older.endpoint.stop();
      expect(await newer.room.call("write", { text: "alone" })).toEqual({
        status: "ok",
        response: { count: 15 },
      });
      expect(await newer.endpoint.history(topic, kept.messages[0]?.position)).toMatchObject({
        recovered: true,
        messages: kept.messages.slice(1).map(({ position, ...message }) => ({
          ...message,
          position: expect.stringContaining(position),
        })),
      });
    });
  }
});
