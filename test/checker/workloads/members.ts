import { lasting } from "../../support/lasting.js";
import { catchUpMs } from "../clients/user.js";
import type { Journal } from "../journal.js";
import { CLUB_TOPIC, type Entry, LEAVE_AFTER_MS } from "../node/club-events.js";
import { loadClient } from "../releases.js";
import type { Judgement, Workload } from "../scene.js";
import { Guests } from "./guests.js";
import { judgeMembers, type MemberEvidence } from "./member-judge.js";

/** The first fault meets waiting times, leaves and last tasks. */
const headStartMs = LEAVE_AFTER_MS + 5_000;

/** Users enter and leave the rooms of `node/parts/club.ts`. */
export const members: Workload = {
  name: "members",
  setups: [],
  needsStore: true,
  parts: { club: {} },

  async start(scene) {
    const guests = new Guests(scene, await loadClient(scene.plan.clientRelease));
    scene.atEnd(() => {
      guests.stop();
      for (const tab of guests.tabs) tab.close();
    });

    await guests.start();
    await guests.bindToNodes();
    await lasting(headStartMs);

    return {
      beforeFault: () => guests.bindToNodes(),

      async finish() {
        // A leave that the last fault has caused by mistake comes after this time, and needs users who are still there.
        await lasting(LEAVE_AFTER_MS);
        guests.stop();
        return judgeWhenSettled(guests, scene.journal);
      },
    };
  },
};

function evidenceOf({ tabs, host }: Guests, { faults, outageEndsMs }: Journal): MemberEvidence {
  const { guestbook } = host;
  if (guestbook === undefined) throw new Error("the host has no state");

  return { visits: tabs.map(({ visit }) => visit), guestbook, faults, outageEndsMs, endedAtMs: Date.now() };
}

/** Waiting excuses no late leave, because each entry has its time. */
async function judgeWhenSettled(guests: Guests, journal: Journal): Promise<Judgement> {
  const deadlineMs = Date.now() + catchUpMs;

  let evidence = evidenceOf(guests, journal);
  while (judgeMembers(evidence).length > 0 && Date.now() < deadlineMs) {
    await lasting(1_000);
    evidence = evidenceOf(guests, journal);
  }

  const { visits, guestbook } = evidence;
  const count = (kind: Entry["kind"]) => guestbook.entries.filter((entry) => entry.kind === kind).length;
  const booths = visits.filter(({ topic, states }) => topic !== CLUB_TOPIC && states.length > 0).length;
  if (count("remove") === 0) throw new Error("no member was removed");

  return {
    violations: judgeMembers(evidence),
    summary: `${count("enter")} enters, ${count("leave")} leaves, ${count("remove")} removals, ${booths} booths`,
    // The clean-up closes the tabs.
    evidence: structuredClone(evidence),
  };
}
