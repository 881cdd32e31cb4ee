import { useMemo } from "react";
import * as z from "zod/mini";
import { parseStored } from "./parse.js";
import { prefixOf, store, useStored } from "./storage.js";

/** The limit for all unsent messages of one user. */
const unsentBytesMax = 200_000;

const schema = z.object({
  chatId: z.string(),
  id: z.string(),
  body: z.string(),
  order: z.number(),
});

/** A message that the server hasn't confirmed. */
export type Unsent = z.infer<typeof schema>;

export type UnsentList = {
  /** The oldest is first. */
  messages: Unsent[];
  /** Throws if the list is full. */
  add(chatId: string, body: string): void;
  remove(id: string): void;
};

/** Each message has its own key and never changes, so tabs can't overwrite each other. */
export function useUnsent(user: string): UnsentList {
  const prefix = `${prefixOf(user)}unsent/`;
  const stored = useStored(prefix);

  const messages = useMemo(() => {
    const parsed = [...stored.values()].flatMap((json) => parseStored(schema, json) ?? []);
    return parsed.sort((a, b) => a.order - b.order || a.id.localeCompare(b.id));
  }, [stored]);

  function add(chatId: string, body: string): void {
    const id = crypto.randomUUID();
    const order = (messages.at(-1)?.order ?? 0) + 1;
    const json = JSON.stringify({ chatId, id, body, order } satisfies Unsent);

    if (new Blob([...stored.values(), json]).size > unsentBytesMax)
      throw new Error("Too many messages are waiting. Send this later, or discard some.");
    store(prefix + id, json);
  }

  return { messages, add, remove: (id) => store(prefix + id, "") };
}
