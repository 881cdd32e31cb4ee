import { shared } from "../../channels/delivery/payload.js";
import type { RoomTerms } from "../../channels/protocol/room.js";
import type { RoomDefinition } from "../../channels/room-definition.js";

/** By route, so that each is encoded once. */
const encodedTerms = new WeakMap<object, object>();

export function oldestPageVersionOf({ oldestPageVersion, stateVersion }: RoomDefinition): number {
  return oldestPageVersion ?? stateVersion;
}

/** The payload of `phx_room_joining`. */
export function termsOf(route: { readonly pattern: string }, definition: RoomDefinition): object {
  const known = encodedTerms.get(route);
  if (known !== undefined) return known;

  const terms: RoomTerms = {
    route: route.pattern,
    version: definition.stateVersion,
    oldest: oldestPageVersionOf(definition),
    actions: [...definition.actions].filter(([, { isPublic }]) => isPublic).map(([name]) => name),
  };
  encodedTerms.set(route, shared(terms));
  return terms;
}
