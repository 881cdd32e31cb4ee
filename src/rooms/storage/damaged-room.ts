import { SimurghError } from "../../shared/errors.js";
import { isDense, parseInSteps } from "../../shared/json-in-steps.js";
import type { Pacer } from "../../shared/pacer.js";

/** What the store has of a room cannot be read. The error is a refusal, because the other rooms of the store are not affected. */
export class DamagedRoom extends SimurghError {
  constructor(damage: string) {
    const fix =
      "restore the store from one backup, or the room with simurgh rooms import --replace, or erase the room";
    super("store_refused", `${damage}: ${fix}`);
  }
}

/** Parses a record or a snapshot, with pauses. */
export async function parseStored<Stored>(room: string, text: string, pacer: Pacer): Promise<Stored> {
  try {
    // Only nodes write to the store.
    if (isDense(text)) return (await pacer.runSteps(parseInSteps(text))) as Stored;
    return await pacer.run(() => JSON.parse(text));
  } catch (cause) {
    // The message of the parser would quote the state, and not name the room.
    throw cause instanceof SyntaxError ? new DamagedRoom(`the record of ${room} is damaged`) : cause;
  }
}
