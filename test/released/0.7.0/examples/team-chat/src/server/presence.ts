/** Who is online, when they were last seen, and who is typing. */
import { channel, error, presence } from "simurgh";
import { z } from "zod";
import { db } from "../setup/database.js";
import { isMember } from "./members.js";

const seenEveryMs = 60_000;

export const people = presence<object>({
  // This hides reloads, and gives `terminate` time to store when the user was last seen.
  leaveDelayMs: 3_000,
  topics: { online: { keysMax: Infinity } },
});

/** Never rejects: while the database is down, the user is still online. */
async function markSeen(user: string): Promise<void> {
  await db
    .query("update users set seen_at = now() where name = $1", [user])
    .catch((cause) => console.warn(`last seen not stored: ${cause}`));
}

export const online = channel<object, { user: string; seenTimer?: NodeJS.Timeout }>()
  .join((ch) => {
    const { user } = ch.assigns;

    ch.afterJoin(() => {
      people.track(ch, user, {});
      people.pushState(ch);

      // A killed node never runs `terminate`, so the time is also stored along the way.
      ch.assigns.seenTimer = setInterval(() => markSeen(user), seenEveryMs);
      return markSeen(user);
    });
  })
  .terminate((ch) => {
    clearInterval(ch.assigns.seenTimer);
    return markSeen(ch.assigns.user);
  });

/** A tab is present in `typing:CHAT_ID` while its user types there. */
export const typing = channel<object, { user: string }>()
  .join(async ({ topic, assigns: { user } }) => {
    const chatId = z.uuid().safeParse(topic.slice("typing:".length)).data;
    const mayJoin = chatId !== undefined && (await isMember(chatId, user));
    if (!mayJoin) return error({ reason: "unauthorized" });
  })
  .presence(z.object({}), ({ user }) => ({ user }));
