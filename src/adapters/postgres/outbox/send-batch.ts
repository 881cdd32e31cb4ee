import type { OutboxHost } from "../../../endpoint/outbox-relay.js";
import type { Rejection, Row } from "./outbox-tables.js";

export interface BatchResult {
  /** Messages that must not be sent again. */
  readonly finished: readonly Row[];
  /** Those of them that can never be sent. */
  readonly rejections: readonly Rejection[];
  /** Why the other messages must be sent again. */
  readonly failures: readonly unknown[];
}

/** Broadcasts messages in their order, without waiting for one before the next, and sorts them by their results. */
export async function sendBatch(
  host: Pick<OutboxHost, "send" | "logger">,
  rows: readonly Row[],
): Promise<BatchResult> {
  const send = async ({ key, topic, event, payload }: Row) =>
    topic === null ? undefined : host.send({ id: key, topic, event, payload });
  const results = await Promise.allSettled(rows.map(send));

  const finished: Row[] = [];
  const rejections: Rejection[] = [];
  const failures: unknown[] = [];
  const failedTopics = new Set<string | null>();

  for (const [index, row] of rows.entries()) {
    const { id, topic, event } = row;
    const result = results[index];

    if (result?.status !== "fulfilled") {
      failures.push(result?.reason);
      failedTopics.add(topic);
      continue;
    }

    finished.push(row);
    const reason = result.value;
    if (reason !== undefined) {
      rejections.push({ id, reason });
      host.logger.error("message of the outbox rejected", { id, topic, event, reason });
    } else if (failedTopics.delete(topic)) {
      // For example, Redis had no memory for one message, and had some for the next.
      host.logger.error("message of the outbox sent before an earlier one that failed", { id, topic, event });
    }
  }

  return { finished, rejections, failures };
}
