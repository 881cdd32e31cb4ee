import { createEpoch } from "../../../history/create-epoch.js";
import { createTombstone } from "../../../history/log/gaps.js";
import { defaultLimits } from "../../../options/history-limits.js";
import { systemClock } from "../../../system/clock.js";
import { systemRandom } from "../../../system/random.js";
import type { BrokerSettings } from "../../shared/broker-options.js";
import { cannotOpen } from "../../shared/store-errors.js";
import type { RedisServers } from "../connection/redis-driver.js";
import { historyNames, withHashTag } from "../history/redis-history.js";
import { StreamScript } from "../history/stream-script.js";
import { connectToStore, hasAnyKey } from "./store-connection.js";

/** Appends a tombstone, if Redis has the topic. The script sends it to the nodes. Rejects with `store_unusable`. */
export async function eraseHistory(
  servers: RedisServers,
  settings: BrokerSettings,
  topic: string,
): Promise<void> {
  await eraseStream(servers, settings, topic);
  await eraseStream(servers, withHashTag(settings), topic);
}

async function eraseStream(servers: RedisServers, settings: BrokerSettings, topic: string): Promise<void> {
  const { prefix, serverEpochKey, nameOf } = historyNames(settings);
  const stream = nameOf(topic);
  const script = new StreamScript({
    prefix,
    serverEpochKey,
    limits: defaultLimits,
    createEpoch: () => createEpoch(systemRandom),
  });
  const connection = connectToStore(servers, systemClock, (link) => link.command(["EXISTS", stream]));

  try {
    await connection.use(async (link) => {
      // The position outlives the messages, and so can the copies of the nodes.
      const keys = [stream, `${stream}.last`];
      if (!(await hasAnyKey(link, keys))) return;

      const { id, data } = createTombstone(systemRandom);
      await script.load(link);
      await script.append(link, stream, id, Buffer.from(data));
    });
  } catch (cause) {
    throw cannotOpen("redis", cause);
  } finally {
    connection.close();
  }
}
