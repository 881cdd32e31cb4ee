import { createWriteStream } from "node:fs";
import { pipeline } from "node:stream/promises";
import type { Endpoint } from "simurgh";

export async function backUp({ storedRooms }: Endpoint) {
  await pipeline(storedRooms.export("game:*"), createWriteStream("games.jsonl"));
}

export async function eraseUser({ storedRooms }: Endpoint, id: string) {
  let cursor: string | undefined;

  do {
    const page = await storedRooms.list(`notes:${id}:*`, { cursor });
    for (const { topic } of page.rooms) await storedRooms.erase(topic);
    cursor = page.cursor ?? undefined;
  } while (cursor !== undefined);
}
