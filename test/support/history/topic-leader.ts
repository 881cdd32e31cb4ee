import { Cluster } from "../../../src/history/replicated/cluster.js";
import { textHash } from "../../../src/shared/text-hash.js";

/** A topic that `leader` leads in a cluster of the nodes with these names. */
export function topicLedBy(leader: string, names: readonly string[]): string {
  const cluster = new Cluster("observer", "observer", true);
  for (const name of names) {
    const view = { incarnation: name, isLeaving: false, linked: [], missing: [], ping: 0, pong: 0 };
    cluster.onAnnounced(name, true, view);
  }

  const topics = Array.from({ length: 50 }, (_, at) => `room:${at}`);
  const topic = topics.find((name) => cluster.leaderOf(textHash(name)) === leader);
  if (topic === undefined) throw new Error(`${leader} leads none of the topics`);
  return topic;
}
