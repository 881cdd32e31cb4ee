/** The commands keep revoked tokens revoked, in every store. */

import { describe, expect, it, onTestFinished } from "vitest";
import { channel, createEndpoint, socket } from "../../../src/index.js";
import { type Claims, jsonToken, jsonVerifier, offeredAs } from "../../support/auth/json-tokens.js";
import { psql } from "../../support/postgres/postgres.js";
import { runSimurgh } from "../../support/program.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { requireServer } from "../../support/servers.js";
import { type LastingStore, lastingStores, runOn } from "../../support/stores/lasting-stores.js";
import { shakeHands } from "../../support/transports/handshake.js";
import { until } from "../../support/wait.js";

const game = channel()
  .state(() => ({}))
  .join();

const tokenOf = (claims: Claims) => jsonToken({ iat: Math.floor(Date.now() / 1_000), ...claims });

async function startStore({ name, start }: LastingStore): Promise<string> {
  const server = await start();
  onTestFinished(() => server.end());

  if (name === "postgres") await psql(server.address, thisRelease.installSql());
  return server.address;
}

async function startNode({ open }: LastingStore, address: string, hasRooms = true) {
  const app = socket({ auth: { verifier: jsonVerifier } });
  const endpoint = createEndpoint({
    sockets: { "/socket": hasRooms ? app.channel("game:*", game) : app },
    store: open(thisRelease, address),
    rooms: { acceptDataLoss: true },
    logger: false,
  });
  onTestFinished(() => endpoint.stop());
  const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });

  async function statusOf(token: string) {
    const headers = { "sec-websocket-protocol": offeredAs(token) };
    return (await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers })).status;
  }
  return { endpoint, statusOf };
}

for (const store of lastingStores) {
  describe.skipIf(store.program !== undefined && requireServer(store.program).missing)(
    `in ${store.name}`,
    () => {
      it("simurgh restored revokes all earlier tokens, and says so", async () => {
        const address = await startStore(store);
        await (await startNode(store, address, false)).endpoint.stop();
        const before = tokenOf({ sub: "ada" });

        const output = await runOn(store, address, ["restored"]);
        const after = tokenOf({ sub: "ada" });

        const { statusOf } = await startNode(store, address, false);
        expect([await statusOf(before), await statusOf(after)]).toEqual([401, 101]);
        expect(output).toContain("all tokens issued until now are revoked");
      });

      it("an import adds the revocations of its export, also to a running node", async () => {
        const [source, target] = [await startStore(store), await startStore(store)];
        const [from, running] = [await startNode(store, source), await startNode(store, target)];
        const [ada = "", omar = "", kim = ""] = ["ada", "omar", "kim"].map((sub) => tokenOf({ sub }));
        await Promise.all([
          from.endpoint.revokeAndWait({ user: "ada" }),
          running.endpoint.revokeAndWait({ user: "omar" }),
        ]);

        await runOn(store, target, ["rooms", "import", "-"], await runOn(store, source, ["rooms", "export"]));
        await until(async () => (await running.statusOf(ada)) === 401, "the running node has the revocation");
        await running.endpoint.stop();

        const { statusOf } = await startNode(store, target);
        expect(await Promise.all([ada, omar, kim].map(statusOf))).toEqual([401, 401, 101]);

        const some = await runSimurgh(["rooms", "export", "game:*", "--store", store.name], {
          [store.variable]: source,
        });
        expect(some).toMatchObject({
          stdout: expect.not.stringContaining("revocations"),
          stderr: expect.stringContaining("revocations are not included"),
        });
      });
    },
  );
}
