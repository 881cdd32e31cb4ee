/** A topic stays joined for the pushes of components that are gone, with the params that those pushes were made for. */

import type { JoinParams, ParamsSource } from "../join-params.js";
import type { Push } from "../push.js";
import { whenSettled } from "../pushes.js";
import type { Socket } from "../socket.js";
import type { Params } from "../subscriber.js";
import type { Topic } from "../topic.js";

/** A component has left for another topic, so these may return that topic's params. */
const movedOn = new WeakSet<ParamsSource>();

export function noteMove(topic: Topic): void {
  movedOn.add(topic.params.source);
}

/** Keeps the topic joined until these pushes have settled, even without a subscriber. The paused client of a hidden page may connect again. */
export function stayFor(socket: Socket, topic: Topic, pushes: readonly Push[], isHidden = false): void {
  if (pushes.length === 0 || (socket.isPaused && !isHidden)) return;

  const stay = () => unchanged(topic.params, socket.user.discards);
  topic.stays.add(stay);
  void whenSettled(pushes).then(() => {
    topic.stays.delete(stay);
    topic.leaveIfUnused();
  });
}

/** The params for a join. Undefined if they have changed, or may be a previous user's. */
function unchanged(params: JoinParams, discards: number): Params | undefined {
  const key = params.latestKey;
  const isKept = key && movedOn.has(params.source) && params.discards === discards;

  const next = isKept ? params.next(() => JSON.parse(key)) : params.next();
  return key === params.latestKey ? next : undefined;
}
