// lanes.ts
export const laneNames = ["todo", "doing", "done"] as const;

export type Lane = (typeof laneNames)[number];
export type Lanes = Record<Lane, number[]>;
export type Move = { id: number; lane: Lane; beforeId: number | null };

/** Moves a card before another one, or to the end if that card isn't in the lane. */
export function applyMove(lanes: Lanes, { id, lane, beforeId }: Move) {
  if (id === beforeId) return;

  for (const ids of Object.values(lanes)) {
    const from = ids.indexOf(id);
    if (from >= 0) ids.splice(from, 1);
  }

  const ids = lanes[lane];
  const to = beforeId === null ? -1 : ids.indexOf(beforeId);
  ids.splice(to < 0 ? ids.length : to, 0, id);
}
