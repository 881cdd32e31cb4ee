import type { Resumes } from "../handle.js";
import type { Topic } from "../topic.js";
import type { User } from "../user.js";

/** Notes where a hidden component leaves its topic, so that it can continue there, as it would after a lost connection. */
export function bookmark(left: Topic, user: User): Resumes {
  const { discards, resets } = user;
  const { reply, room, params } = left;
  const { latest, epoch } = room;
  const { acceptedKey } = params;

  return (topic, isNew) => {
    if (user.discards !== discards) return false;
    if (!isNew) return topic.params.acceptedKey === acceptedKey;

    // Other params may select another tenant, which ends the lists.
    topic.params.acceptedKey = acceptedKey;
    topic.expectOtherParams();
    // If the room has ended meanwhile, the pushes that were meant for it must not reach the next one.
    topic.room.epoch = epoch;

    // Without a state, the component would unmount its children, which lose what the user has typed.
    if (user.resets === resets) {
      topic.reply = reply;
      if (latest !== undefined) topic.room.showKept(latest);
    }
    return true;
  };
}
