import { LISTED_ROOMS_MAX, type NodeDetails, type RankedRoom, type RoomsInUse } from "../protocol.js";

const hashRange = 2 ** 32;

/** The rooms that any node has in memory, each once. */
export interface FleetRooms extends Omit<RoomsInUse, "hashes"> {
  readonly isEstimate: boolean;
}

/** Undefined: no channel has state. */
export function fleetRoomsOf(reports: readonly NodeDetails[]): FleetRooms | undefined {
  if (reports.every(({ roomsInUse }) => roomsInUse === undefined)) return undefined;

  const nodes = reports.flatMap(({ roomsInUse }) => roomsInUse ?? []).filter(({ count }) => count > 0);
  return {
    ...countOnce(nodes),
    busiest: listOnce(nodes.flatMap(({ busiest }) => busiest)),
    largest: listOnce(nodes.flatMap(({ largest }) => largest)),
  };
}

/** Up to the lowest hash at which a node has cut its list, all rooms are known. That sample tells how many nodes have each room. */
function countOnce(nodes: readonly RoomsInUse[]): Pick<FleetRooms, "count" | "isEstimate"> {
  const cut = nodes.filter(({ count, hashes }) => hashes.length < count);
  const knownUpTo = Math.min(hashRange, ...cut.map(({ hashes }) => hashes.at(-1) ?? 0));
  const sample = nodes.flatMap(({ hashes }) => hashes.filter((hash) => hash <= knownUpTo));
  if (sample.length === 0) return { count: 0, isEstimate: false };

  const copies = nodes.reduce((sum, { count }) => sum + count, 0);
  const copiesPerRoom = sample.length / new Set(sample).size;
  return { count: Math.round(copies / copiesPerRoom), isEstimate: cut.length > 0 && nodes.length > 1 };
}

/** Each node that has a room sees all of its commits, so the values of the nodes do not add up. */
function listOnce(rooms: RankedRoom[]): RankedRoom[] {
  const listed = new Map<string, RankedRoom>();

  for (const room of rooms.sort((a, b) => b.value - a.value || a.topic.localeCompare(b.topic))) {
    const key = `${room.hash} ${room.topic}`;
    if (!listed.has(key)) listed.set(key, room);
  }
  return [...listed.values()].slice(0, LISTED_ROOMS_MAX);
}
