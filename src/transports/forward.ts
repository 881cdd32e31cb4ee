import { connect, type Socket } from "node:net";
import type { Address } from "../cluster/network.js";

/** Maximum silence of one side after the other side has ended the connection. */
const HALF_CLOSED_MS = 30_000;

/** Forwards the data of a client to a server of this process, which cannot take over the connection. */
export function forward(client: Socket, to: Address): Socket {
  const forwarded = connect({ ...to, noDelay: true, allowHalfOpen: true });
  client.allowHalfOpen = true;
  client.setNoDelay(true);
  client.pipe(forwarded).pipe(client);

  for (const [one, other] of [
    [client, forwarded],
    [forwarded, client],
  ] as const) {
    // The event "close" follows.
    one.on("error", () => {}).on("close", () => other.destroySoon());
    one.on("end", () => other.setTimeout(HALF_CLOSED_MS, () => other.destroy()));
  }
  return forwarded;
}
