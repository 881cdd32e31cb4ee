import { isDeepStrictEqual } from "node:util";
import { channel, error, type Member } from "simurgh";
import { z } from "zod";
import { lasting } from "../../../support/lasting.js";
import { CLUB_TOPIC, type Entry, type Guestbook, isBanned, LEAVE_AFTER_MS } from "../club-events.js";
import type { NodePart, PartHost } from "../messages.js";
import { trueNow } from "../wall-clock.js";

/** Long enough for faults to meet last tasks. */
const REPORT_MS = 1_000;

const entry = z.object({ kind: z.enum(["enter", "leave", "remove"]), user: z.string(), atMs: z.number() });

function entryOf(kind: Entry["kind"], { user = "" }: Member): Entry {
  return { kind, user, atMs: trueNow() };
}

function guestbookOf(entries: readonly Entry[], members: readonly Member[]): Guestbook {
  return { entries, members: members.map(({ user = "", isConnected }) => ({ user, isConnected })) };
}

/** `ping` is no action, so that a quiet room stays quiet. */
function roomWithGuestbook() {
  return channel()
    .state(() => ({ entries: [] as Entry[] }))
    .join(() => {})
    .on("ping", () => ({}))
    .enter((room, member) => {
      room.state.entries.push(entryOf("enter", member));
      return isBanned(member.user ?? "") ? error({ reason: "banned" }) : undefined;
    })
    .view(({ entries }, _assigns, { members }) => guestbookOf(entries, members));
}

/** The club is one room for many users. A booth has one user, ends with that user's leave, and then reports to the club. */
export default function clubPart(_settings: object, host: PartHost): NodePart {
  const club = roomWithGuestbook()
    .leave({ afterMs: LEAVE_AFTER_MS }, (room, member) => {
      room.state.entries.push(entryOf("leave", member));
    })
    .action("remove", z.object({ user: z.string() }), (room, { user }) => {
      const member = room.members.find((one) => one.user === user);
      if (member === undefined) return;

      room.state.entries.push(entryOf("remove", member));
      room.remove(member);
    })
    .internalAction("report", z.object({ entries: z.array(entry) }), ({ state }, { entries }) => {
      // A task can run twice.
      const news = entries.filter((one) => !state.entries.some((known) => isDeepStrictEqual(known, one)));
      state.entries.push(...news);
    });

  const booth = roomWithGuestbook()
    .leave({ afterMs: LEAVE_AFTER_MS }, (room, member) => {
      room.state.entries.push(entryOf("leave", member));
      room.start("report");
      room.end();
    })
    .task("report", async (task) => {
      await lasting(REPORT_MS);

      const { status, response } = await host.callRoom(CLUB_TOPIC, "report", task.state);
      if (status !== "ok") throw new Error(`the club answers ${JSON.stringify(response)}`);
    });

  return { channels: { "club:*": club, "booth:*": booth }, hasUsers: true };
}
