import type { AttachedChannel, AttachedSession } from "../../channels/attachment.js";
import { clientKeyOf } from "../../channels/client-identity.js";
import { toJson } from "../../channels/delivery/payload.js";
import type { Ids } from "../room-context.js";

/** Maximum bytes of a member's user and assigns as JSON. Each commit of the room stores them. */
export const IDENTITY_BYTES_MAX = 4_000;

const connections = new WeakMap<AttachedSession, string>();

/** The id of the member that a channel belongs to. It is a hash, because other clients may see it, and a client's name is secret. */
export function memberIdOf({ client, session }: AttachedChannel, ids: Ids): string {
  if (client.userId !== undefined) return clientKeyOf({ ...client, name: undefined });
  if (client.name !== undefined) return clientKeyOf(client);

  // No socket has an empty path, so no client gets this id by choosing its name.
  const id = connections.get(session) ?? clientKeyOf({ path: "", userId: undefined, name: ids.next() });
  connections.set(session, id);
  return id;
}

/** What a room stores about a member, as JSON text. Throws if the assigns are not JSON. */
export function identityOf({ client, context }: AttachedChannel): string {
  return toJson({ user: client.userId, assigns: context.assigns }, { root: "member" });
}
