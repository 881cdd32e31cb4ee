import { useMemo } from "react";
import * as z from "zod/mini";
import { parseStored } from "./parse.js";
import { store, usePrefix, useStored } from "./storage.js";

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
  /** Why a message has failed, by its id. No tab sends it until `retry`. */
  refusals: ReadonlyMap<string, string>;
  /** Throws if the list is full. */
  add(chatId: string, body: string): void;
  remove(id: string): void;
  refuse(id: string, reason: string): void;
  retry(id: string): void;
};

/** Each message has its own key and never changes, so tabs can't overwrite each other. */
export function useUnsent(): UnsentList {
  const prefix = `${usePrefix()}unsent/`;
  const stored = useStored(prefix);
  const refusalPrefix = `${usePrefix()}refusal/`;
  const refusals = useStored(refusalPrefix);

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

  function remove(id: string): void {
    // In the other order, another tab could send the message in between.
    store(prefix + id, "");
    store(refusalPrefix + id, "");
  }

  return {
    messages,
    refusals,
    add,
    remove,
    refuse: (id, reason) => store(refusalPrefix + id, reason),
    retry: (id) => store(refusalPrefix + id, ""),
  };
}
