import { createErasure } from "../../../core/history/gaps.js";
import { defaultLimits } from "../../../core/history/limits.js";
import type { BrokerSettings } from "../../servers/broker-options.js";
import { createEpoch } from "../../servers/create-epoch.js";
import { cannotOpen } from "../../servers/store-errors.js";
import { systemClock } from "../../system/clock.js";
import { systemRandom } from "../../system/random.js";
import type { RedisServers } from "../connection/redis-driver.js";
import { historyNames } from "../history/redis-history.js";
import { StreamScript } from "../history/stream-script.js";
import { connectToStore, hasAnyKey } from "./store-connection.js";

/** Appends an erasure, if Redis has the topic. The script sends it to the nodes. Rejects with `store_unusable`. */
export async function eraseHistory(
  servers: RedisServers,
  settings: BrokerSettings,
  topic: string,
): Promise<void> {
  const { prefix, eraKey, nameOf } = historyNames(settings);
  const stream = nameOf(topic);
  const script = new StreamScript({
    prefix,
    eraKey,
    limits: defaultLimits,
    createEpoch: () => createEpoch(systemRandom),
  });
  const connection = connectToStore(servers, systemClock, (link) => link.command(["EXISTS", stream]));

  try {
    await connection.use(async (link) => {
      // The position outlives the messages, and so can the copies of the nodes.
      const keys = [stream, `${stream}.last`];
      if (!(await hasAnyKey(link, keys))) return;

      const { id, data } = createErasure(systemRandom);
      await script.load(link);
      await script.append(link, stream, id, Buffer.from(data));
    });
  } catch (cause) {
    throw cannotOpen("redis", cause);
  } finally {
    connection.close();
  }
}
