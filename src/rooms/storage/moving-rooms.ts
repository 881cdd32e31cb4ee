/** For the messages about a change of the store. */
export function howToMoveRooms(from: string, to: string): string {
  const commands = `"simurgh rooms export --store ${from} > rooms.jsonl" and "simurgh rooms import rooms.jsonl --store ${to}"`;
  return `stop the nodes, run ${commands}, and start them with the store ${to}`;
}
