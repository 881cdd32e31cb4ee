import { randomBytes } from "node:crypto";
import type { Client, Notification } from "pg";
import type { Clock } from "../../../shared/clock.js";
import { reasonOf } from "../../../shared/connect-error.js";
import { resultWithin, settlesWithin } from "../../../shared/settles-within.js";
import { hangUp } from "../connection/dialer.js";
import { isDirect } from "../connection/session.js";
import { WAKE_CHANNEL } from "./engine-sql.js";

/** How long the second connection of a trial may wait for a session of a full pooler. */
const NOTIFY_MS = 1_000;

/** How long a trial notification may take after its commit. */
const TRIAL_MS = 200;

/** Why the engine has to poll. */
export interface Obstacle {
  readonly reason: string;
  readonly fix: string;
}

const transactionMode: Obstacle = {
  reason: "notifications do not arrive, as through PgBouncer in transaction mode",
  fix: "for lower latency, connect directly, or through a pooler in session mode",
};

function withoutTrial(cause: unknown): Obstacle {
  return {
    reason: `a second connection could not try notifications: ${reasonOf(cause)}`,
    fix: "let the pooler allow one more connection and restart this node",
  };
}

/**
 * Listens for the notifications of the engine, or resolves with the reason why they would not arrive. A pooler in transaction mode
 * accepts `LISTEN`, and gives the notifications to whoever has its connection next. If a full pooler allows no trial, `hasListened` tells
 * the result of the last one.
 */
export async function listenIfPossible(
  client: Client,
  dialOther: () => Promise<Client>,
  clock: Clock,
  hasListened: boolean,
): Promise<Obstacle | undefined> {
  const obstacle = (await isDirect(client))
    ? undefined
    : await tryNotification(client, dialOther, clock).catch((cause) =>
        hasListened ? undefined : withoutTrial(cause),
      );

  if (obstacle === undefined) await client.query(`listen ${WAKE_CHANNEL}`);
  return obstacle;
}

/** The channel is used only once, because behind a pooler `UNLISTEN` can reach another session than `LISTEN`. */
async function tryNotification(
  client: Client,
  dialOther: () => Promise<Client>,
  clock: Clock,
): Promise<Obstacle | undefined> {
  const channel = `${WAKE_CHANNEL}_${randomBytes(8).toString("hex")}`;
  const heard = new Promise<void>((resolve) => {
    client.on("notification", (notification: Notification) => {
      if (notification.channel === channel) resolve();
    });
  });

  const other = await dialOther();
  try {
    await client.query(`listen ${channel}`);
    await resultWithin(clock, NOTIFY_MS, other.query(`notify ${channel}`));
  } finally {
    hangUp(other);
  }

  const hasArrived = await settlesWithin(clock, TRIAL_MS, heard);
  await client.query(`unlisten ${channel}`);
  return hasArrived ? undefined : transactionMode;
}
