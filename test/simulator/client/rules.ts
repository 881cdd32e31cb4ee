/** What must be true after the server and the network have worked for {@link recoveryMs}. Each rule returns what is wrong. */

import { gap, type Page } from "./page.js";
import type { SimulatedServer } from "./server.js";

/** As docs/delivery-guarantees.md promises. */
export const recoveryMs = 90_000;

/**
 * A push waits 10 seconds for the connection, or 60 in a topic with history, and then for the rate that the server asks for. If the server sends it back for that
 * rate, a plain push can wait for a connection again.
 */
const delayMsMax = { typing: 65_000, plain: 21_000, kept: 0 };

/** Every topic that the page wants is joined, or has an error that says why not. */
export function checkTopics({ client, plain, members, readers, user, signingIn }: Page): string[] {
  const found: string[] = [];
  if (client.status !== "open" || client.error) found.push(`the client is ${client.status}: ${client.error}`);
  if (signingIn > 0) found.push("renewToken has not resolved");

  const allowed = [plain, ...readers.filter(({ hasLeft }) => !hasLeft).map(({ channel }) => channel)];
  if (user === "member") allowed.push(members);
  else if (members.status !== "closed" || members.error?.reason !== "join not allowed") {
    found.push(`the forbidden topic is ${members.status}: ${members.error}`);
  }

  for (const { topic, status, error } of allowed) {
    if (status !== "joined" || error) found.push(`${topic} is ${status}: ${error}`);
  }
  return found;
}

/** Each push is settled once, is handled as the user who made it, and is broadcast at most once. */
export function checkPushes({ pushes }: Page, server: SimulatedServer): string[] {
  const found: string[] = [];

  for (const { n, kind, user, atMs, settled, isOk } of pushes) {
    if (settled !== 1) found.push(`push ${n} was settled ${settled} times`);
    const others = [...(server.handledAs.get(n) ?? [])].filter((handledAs) => handledAs !== user);
    if (others.length > 0) found.push(`push ${n} of ${user} was handled as ${others}`);

    const keptTimes = server.log.filter((kept) => kept === n).length;
    if (keptTimes > 1) found.push(`push ${n} was kept ${keptTimes} times`);
    if (isOk && kind === "kept" && keptTimes === 0) found.push(`push ${n} was answered, but not kept`);

    const broadcasts = server.plainBroadcasts.filter((broadcast) => broadcast.n === n);
    if (broadcasts.length > 1) found.push(`${kind} push ${n} was broadcast ${broadcasts.length} times`);

    const delayMs = (broadcasts[0]?.atMs ?? atMs) - atMs;
    if (delayMs > delayMsMax[kind]) found.push(`${kind} push ${n} was broadcast after ${delayMs} ms`);
  }
  return found;
}

/** Each handle receives the kept events once and in order, or is told of a gap. */
export function checkReaders({ readers }: Page, { log }: SimulatedServer): string[] {
  const found: string[] = [];

  for (const [index, { received, hasLeft }] of readers.entries()) {
    received.forEach((n, at) => {
      const before = received[at - 1];
      if (n === gap || before === gap || before === undefined) return;
      if (log.indexOf(n) !== log.indexOf(before) + 1)
        found.push(`reader ${index} received ${n} after ${before}`);
    });

    if (!hasLeft && received.at(-1) !== log.at(-1)) found.push(`reader ${index} misses the end`);
  }
  return found;
}
