/** What an application deletes is gone from a dump of the whole store. */
import { describe, expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { psql } from "../../support/postgres/postgres.js";
import { lastRelease, readStored } from "../../support/releases/releases.js";
import { storedOptions, thisRelease } from "../../support/releases/stored-app.js";
import { startListNode } from "../../support/rooms/list-node.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores } from "../../support/stores/lasting-stores.js";

const phone = "+1 202 555 0100";

async function startStore({ name, start, open }: LastingStore, bytes: number, dump?: string) {
  const server = await start();
  onTestFinished(() => server.end());
  if (dump !== undefined) await server.restore(dump);
  if (name === "postgres") await psql(server.address, thisRelease.installSql());

  async function startNode() {
    const profile = thisRelease
      .channel()
      .state(() => ({ notes: "x".repeat(bytes), phone }))
      .join()
      .action("set", z.string(), (room, text) => {
        room.state.phone = text;
      });
    const endpoint = thisRelease.createEndpoint({
      ...storedOptions,
      sockets: { "/socket": thisRelease.socket().channel("profile", profile) },
      store: open(thisRelease, server.address),
      logger: thisRelease.lineLogger({ level: "error" }),
    });
    await endpoint.listen({ host: "127.0.0.1", port: 0 });
    onTestFinished(() => endpoint.stop());

    async function set(...texts: string[]): Promise<void> {
      for (const text of texts)
        expect(await endpoint.room("profile").call("set", text)).toMatchObject({ status: "ok" });
    }
    return { endpoint, set };
  }

  return { startNode, hasPhone: async () => (await server.dump()).includes(phone) };
}

for (const lasting of lastingStores) {
  const { name, program } = lasting;

  describe.skipIf(program !== undefined && requireServer(program).missing)(`deleted data in ${name}`, () => {
    it.each([3_000, 12_000])("leaves a room of %i bytes at once", async (bytes) => {
      const { startNode, hasPhone } = await startStore(lasting, bytes);
      const { set } = await startNode();

      await set("", phone);
      expect(await hasPhone()).toBe(true);
      await set("");
      await expect.poll(hasPhone, { timeout: 10_000 }).toBe(false);
    });

    it("leaves a small room of 0.6.0 at its next commit", async () => {
      const dump = readStored("0.6.0", `small-room/${lasting.file}`);
      const { startNode, hasPhone } = await startStore(lasting, 6_000, dump);
      expect(await hasPhone()).toBe(true);

      await (await startNode()).set("");
      await expect.poll(hasPhone, { timeout: 10_000 }).toBe(false);
    });

    // These two stores have an index of their own for the snapshots that never expire.
    const earlier = name === "files" || name === "nats" ? [lastRelease] : releaseVariants(lastRelease);

    it.each(["this one", ...earlier])("leaves a large room after a node of %s is killed", async (version) => {
      const server = await lasting.start();
      onTestFinished(() => server.end());
      if (name === "postgres") await psql(server.address, thisRelease.installSql());
      const options = { store: name, address: server.address };
      const hasCard = async () => (await server.dump()).includes("4111-1111");

      const first = await startListNode({ ...options, version });
      await first.call("board", "add", "4111-1111");
      await first.call("board", "delete");
      const { revision, state } = await first.show("board");
      await first.end("SIGKILL");
      expect(await hasCard()).toBe(true);

      const second = await startListNode({ ...options, version: "this one", shiftMs: 295_000 });
      await expect.poll(hasCard, { timeout: 10_000 }).toBe(false);
      expect(await second.show("board")).toMatchObject({ revision, state });
      if (version !== lastRelease) return;

      const rolledBack = await startListNode({ ...options, version, shiftMs: 295_000 });
      expect(await rolledBack.call("board", "add", "new")).toMatchObject({ status: "ok" });
      expect(await second.show("board")).toMatchObject({ state: { cards: ["new"] } });
    });

    it("leaves a large room when its state is set again", async () => {
      const { startNode, hasPhone } = await startStore(lasting, 30_000);
      const { endpoint, set } = await startNode();
      await set(phone, "");
      expect(await hasPhone()).toBe(true);

      const { state, revision } = (await endpoint.storedRooms.show("profile")) ?? expect.fail("no room");
      await endpoint.storedRooms.set("profile", state, { ifRevision: revision });
      await expect.poll(hasPhone, { timeout: 10_000 }).toBe(false);
    });
  });
}
