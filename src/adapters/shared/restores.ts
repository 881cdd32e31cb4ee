import { validFromMsOf } from "../../auth/read-revocation.js";
import { nowMsOf } from "../../rooms/admin/admin-host.js";
import { storeRevocations } from "../../rooms/admin/revocations.js";
import { Ids } from "../../rooms/room-context.js";
import { recordRestore } from "../../rooms/saves/restore-watch.js";
import type { Store } from "../../rooms/store.js";
import { plainMessageOf, SimurghError } from "../../shared/errors.js";
import { pause } from "../../shared/pause.js";
import { systemRandom } from "../../system/random.js";
import { hostWithoutNode } from "./host-without-node.js";

/** Adds `markRestored` to a store. A backup lacks the revocations that were made after it, so all earlier tokens are revoked. */
export function withRestores(store: Store, beginEpoch: () => Promise<void>): Store {
  return {
    ...store,
    async markRestored() {
      // First, because it fails for a store that no node has used.
      await beginEpoch();

      await afterRestore(store).catch((cause: unknown) => {
        const message = `the restore is recorded, but earlier tokens are not revoked: ${plainMessageOf(cause)}`;
        throw new SimurghError("store_unusable", message, { cause });
      });
    },
  };
}

/** Tells the rooms that save, and revokes the tokens. Resolves when a new token is valid, even if its issue time is in whole seconds. */
async function afterRestore(whole: Store): Promise<void> {
  const { clock } = hostWithoutNode;
  const host = { store: await whole.rooms(hostWithoutNode), clock, ids: new Ids(systemRandom) };

  try {
    const nowMs = await nowMsOf(host);
    await recordRestore(host.store, nowMs, host.ids);

    const everyoneBeforeS = (nowMs + 1) / 1_000;
    await storeRevocations(host, { everyoneBeforeS, entries: [] });
    await pause(clock, validFromMsOf(everyoneBeforeS) - nowMs);
  } finally {
    await host.store.close();
  }
}
