import { randomBytes } from "node:crypto";
import type { Client, Notification } from "pg";
import type { Clock } from "../../../shared/clock.js";
import { reasonOf } from "../../../shared/connect-error.js";
import { settlesWithin } from "../../../shared/settles-within.js";
import { isDirect } from "../connection/session.js";
import { WAKE_CHANNEL } from "./engine-sql.js";

/** How long a trial notification may take after its commit. */
const TRIAL_MS = 200;

/**
 * Listens for the notifications of the engine, or resolves with the reason why they would not arrive. A pooler in transaction mode
 * accepts `LISTEN`, and gives the notifications to whoever has its connection next.
 */
export async function listenIfPossible(
  client: Client,
  OtherClient: new () => Client,
  clock: Clock,
): Promise<string | undefined> {
  const obstacle = (await isDirect(client))
    ? undefined
    : await tryNotification(client, new OtherClient(), clock).catch(reasonOf);

  if (obstacle === undefined) await client.query(`listen ${WAKE_CHANNEL}`);
  return obstacle;
}

/** The channel is used only once, because behind a pooler `UNLISTEN` can reach another session than `LISTEN`. */
async function tryNotification(client: Client, other: Client, clock: Clock): Promise<string | undefined> {
  const channel = `${WAKE_CHANNEL}_${randomBytes(8).toString("hex")}`;
  const heard = new Promise<void>((resolve) => {
    client.on("notification", (notification: Notification) => {
      if (notification.channel === channel) resolve();
    });
  });

  try {
    await other.connect();
    await client.query(`listen ${channel}`);
    await other.query(`notify ${channel}`);
  } finally {
    await other.end();
  }

  const hasArrived = await settlesWithin(clock, TRIAL_MS, heard);
  await client.query(`unlisten ${channel}`);
  return hasArrived ? undefined : "notifications do not arrive, as through PgBouncer in transaction mode";
}
