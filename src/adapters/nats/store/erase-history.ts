import { createTombstone } from "../../../history/log/gaps.js";
import { defaultLimits } from "../../../options/history-limits.js";
import { systemRandom } from "../../../system/random.js";
import { hostWithoutNode } from "../../shared/host-without-node.js";
import { cannotOpen, unusable } from "../../shared/store-errors.js";
import { connectJetStream, type NatsSettings } from "./jetstream.js";
import { OVERHEAD_BYTES, openHistoryStream } from "./jetstream-log.js";
import { TopicSubjects } from "./topic-subjects.js";

/** An attempt fails if a node writes the topic meanwhile. Without the engine, this process cannot forward the tombstone to that node. */
const ATTEMPTS_MAX = 200;

/** Appends a tombstone, if JetStream has the topic. Rejects with `store_unusable`. */
export async function eraseHistory(settings: NatsSettings, subject: string): Promise<void> {
  const host = { ...hostWithoutNode, limits: defaultLimits };
  const connection = connectJetStream(settings, host, async (open, hasStream) => {
    const history = (await hasStream("history")) ? await openHistoryStream(open, 0) : undefined;
    return { history };
  });

  try {
    const isErased = await connection.use(async ({ history }) => {
      if (history === undefined) return true;

      const { stream, epoch: storeEpoch } = history;
      await stream.synchronize();
      if (!(await stream.has(subject))) return true;

      const batchBytesMax = stream.messageBytesMax - OVERHEAD_BYTES;
      return tryToErase(
        new TopicSubjects(stream, { storeEpoch, batchBytesMax, writer: undefined }, host),
        subject,
      );
    });
    if (!isErased)
      throw unusable("nats", "the nodes keep writing to this topic; try again, or erase it through a node");
  } catch (cause) {
    throw cannotOpen("nats", cause);
  } finally {
    connection.close();
  }
}

async function tryToErase(subjects: TopicSubjects, subject: string): Promise<boolean> {
  const { id, data } = createTombstone(systemRandom);
  const request = { messages: [{ id, data: Buffer.from(data) }] };

  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    await subjects.catchUp(subject, await subjects.usableLast(subject));
    const [written] = await subjects.write(subject, [request]);
    if (written?.placements.length !== 1) continue;

    await subjects.removeBefore(subject, id);
    return true;
  }
  return false;
}
