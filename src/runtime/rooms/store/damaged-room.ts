import { SimurghError } from "../../errors.js";

/** What the store has of a room cannot be read. A refusal, because the other rooms of the store are not affected. */
export class DamagedRoom extends SimurghError {
  constructor(damage: string) {
    const fix =
      "restore the store from one backup, or the room with simurgh rooms import --replace, or erase the room";
    super("store_refused", `${damage}: ${fix}`);
  }
}

/** The message of the parser would quote the state, and not name the room. */
export function parsing<Result>(room: string, parse: () => Result): Result {
  try {
    return parse();
  } catch (cause) {
    throw cause instanceof SyntaxError ? new DamagedRoom(`the record of ${room} is damaged`) : cause;
  }
}
