/** Finds the names of rooms in the store. Those of a pattern are in two places: under their topics, and among the rooms of final tasks. */

import { matches } from "../../channels/routes.js";
import { endedTopicOf, FINAL_TASKS_PREFIX, isSystemKey } from "../storage/system-keys.js";
import type { RoomNames, RoomNamesRequest, RoomStore } from "../store.js";
import { lacksMethod } from "./admin-host.js";
import { invalidInput } from "./input-checks.js";

export const PAGE_MAX = 1_000;

/** A cursor is the index of a prefix, and the store's cursor within that prefix, in characters that need no quotes. */
const CURSOR = /^([01])(?:\.([\w-]*))?$/;

/** One page of the rooms that match a pattern. */
export async function matchingNames(
  store: RoomStore,
  pattern: string,
  { cursor = "0", limit }: Omit<RoomNamesRequest, "prefix">,
): Promise<RoomNames> {
  const ofTopics = pattern.replace(/\*$/, "");
  const prefixes = FINAL_TASKS_PREFIX.startsWith(ofTopics) ? [ofTopics] : [ofTopics, FINAL_TASKS_PREFIX];

  const [, index, encoded] = CURSOR.exec(cursor) ?? [];
  const prefix = prefixes[Number(index)];
  if (prefix === undefined) throw invalidInput("the cursor is not from a list with this pattern");

  const within = encoded && Buffer.from(encoded, "base64url").toString();
  const page = await listNames(store, { prefix, cursor: within, limit });

  const names = page.names.filter((name) => {
    const topic = endedTopicOf(name) ?? name;
    return !isSystemKey(topic) && matches(pattern, topic);
  });
  const unnamed = prefix === ofTopics ? page.unnamed : 0;

  if (page.cursor !== undefined)
    return { names, unnamed, cursor: `${index}.${Buffer.from(page.cursor).toString("base64url")}` };
  return { names, unnamed, cursor: prefix === prefixes.at(-1) ? undefined : "1" };
}

/** All names with a prefix that pass a test. */
export async function findNames(
  store: RoomStore,
  prefix: string,
  isWanted: (name: string) => boolean,
): Promise<string[]> {
  const found = new Set<string>();
  let cursor: string | undefined;

  do {
    const page = await listNames(store, { prefix, cursor, limit: PAGE_MAX });
    for (const name of page.names) if (isWanted(name)) found.add(name);
    cursor = page.cursor;
  } while (cursor !== undefined);

  return [...found];
}

/** The rooms of final tasks that a topic has. None if the store cannot list them. */
export async function finalTaskNames(store: RoomStore, topic: string): Promise<string[]> {
  if (store.list === undefined) return [];
  return findNames(store, FINAL_TASKS_PREFIX, (name) => endedTopicOf(name) === topic);
}

async function listNames(store: RoomStore, request: RoomNamesRequest): Promise<RoomNames> {
  if (store.list === undefined) throw lacksMethod("list");

  try {
    return await store.list(request);
  } catch (cause) {
    throw cause instanceof RangeError ? invalidInput("the cursor is not from a list of this store") : cause;
  }
}
