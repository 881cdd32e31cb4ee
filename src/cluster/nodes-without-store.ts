import type { PubSub } from "../channels/delivery/pubsub.js";
import type { Cancel } from "../shared/clock.js";
import type { NodeStatuses } from "./node-statuses.js";
import { readStatus, STATUS_TOPIC } from "./status-message.js";

/** Finds the nodes whose history is not in a store, by their statuses. A node with other rooms is left out: it cannot take over. */
export function nodesWithoutStore(
  pubsub: PubSub,
  statuses: NodeStatuses,
  hasOtherRooms: (node: string) => boolean,
) {
  return {
    heardWithinMs: statuses.heardWithinMs,

    watch: (onHeard: () => void): Cancel =>
      pubsub.listen(STATUS_TOPIC, ({ payload }) => {
        const status = readStatus(payload);
        if (status?.storesHistory === false && !hasOtherRooms(status.name)) onHeard();
      }),

    async ask(): Promise<void> {
      await statuses.subscribe();
      statuses.publish();
    },
  };
}
