/** A release's stored revocations hold in every later release. `test/fixtures/releases/write-revocations.ts` has written them. */

import { describe, expect, it, onTestFinished } from "vitest";
import { type Claims, jsonToken, offeredAs } from "../../support/auth/json-tokens.js";
import { psql } from "../../support/postgres/postgres.js";
import { readStored, releasesWithRevocations } from "../../support/releases/releases.js";
import { thisRelease } from "../../support/releases/stored-app.js";
import { cutoffS, revocationsApp, revokedAtS } from "../../support/releases/stored-revocations.js";
import { requireServer } from "../../support/servers.js";
import { lastingStores } from "../../support/stores/lasting-stores.js";
import { shakeHands } from "../../support/transports/handshake.js";

async function statusOf(port: number, claims: Claims) {
  const token = jsonToken({ sub: "ada", iat: revokedAtS - 60, ...claims });
  const headers = { "sec-websocket-protocol": offeredAs(token) };
  return (await shakeHands(port, "/socket/websocket?vsn=2.0.0", { headers })).status;
}

describe.each(releasesWithRevocations)("the revocations of release %s", (version) => {
  for (const { name, program, file, start, open } of lastingStores) {
    it.skipIf(program !== undefined && requireServer(program).missing)(`hold in ${name}`, async () => {
      const server = await start();
      onTestFinished(() => server.end());
      await server.restore(readStored(version, file));
      if (name === "postgres") await psql(server.address, thisRelease.installSql());

      const logger = thisRelease.lineLogger({ level: "error" });
      const endpoint = revocationsApp(thisRelease, { store: open(thisRelease, server.address), logger });
      const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
      onTestFinished(() => endpoint.stop());

      for (const revoked of [{ sub: "Zoë" }, { device: "lost" }, { jti: "leaked" }, { iat: cutoffS - 60 }])
        expect(await statusOf(port, revoked), JSON.stringify(revoked)).toBe(401);

      expect(await statusOf(port, {})).toBe(101);
      expect(await statusOf(port, { sub: "Zoë", iat: revokedAtS + 60 })).toBe(101);
    });
  }
});
