/** A presence whose values the clients set, as a channel declares it. `presence/published-presence.ts` runs it. */

import type { StandardSchemaV1 } from "@standard-schema/spec";
import { isRecord, type JsonObject } from "../shared/json.js";
import { isError } from "../shared/json-errors.js";
import { andThen, type MaybePromise, meansNo, type Reply, requireSync } from "../shared/result.js";
import { Refusal } from "./delivery/refusal.js";
import { clientPresenceEvents } from "./protocol/presence.js";
import { check } from "./schema.js";

/** What a message of a client asks for. */
export interface Publication {
  /** Default: the client's own key. */
  readonly key?: string;
  /** Null removes the presence. A reply removes it too, and tells the client why. */
  readonly meta: object | null | Reply;
  /** For the log: where the value doesn't match its schema. */
  readonly issue?: string;
}

export interface ClientPresence {
  /** The result of `presence(…)` that has the entries. Default: one that all channels share. */
  readonly presence?: object;
  /** What clients push to set their presence. */
  readonly event: string;
  /** `ch` is the first argument of the application's callbacks. A reply refuses the message, and changes nothing. */
  read(ch: { readonly assigns: object }, payload: unknown): MaybePromise<Publication | Reply>;
  /** The reasons of refusals, where they differ from the faults of `track`. */
  readonly reasons?: Readonly<Record<string, string>>;
  /** Whether `simurgh/client` gets Phoenix's presence events until it asks for the compact ones. Other clients always get them. */
  readonly isListedUnasked?: boolean;
  /** Orders the metas of a key, which has two while the old connection of a client lingers. Default: the last one to arrive wins. */
  clockOf?(meta: JsonObject): number;
}

export type FieldsFunction = (assigns: object) => unknown;

/** The presence of `.presence(schema, fields)`. */
export function definePresence(
  schema: StandardSchemaV1,
  fields: FieldsFunction = () => ({}),
): ClientPresence {
  function metaOf(value: unknown, assigns: object): object {
    if (!isRecord(value) || isError(value))
      throw new TypeError("the schema of presence must describe an object");

    const added = requireSync("the function passed to presence", fields(assigns));
    if (meansNo(added))
      throw new TypeError("the function passed to presence must return fields, or throw to refuse");

    // The fields come last, so that the client cannot forge them.
    return { ...value, ...Object(added) };
  }

  return {
    event: clientPresenceEvents.set,
    read({ assigns }, payload) {
      const { value } = Object(payload);
      if (value === null) return { meta: null };
      if (!isRecord(value)) return { meta: new Refusal("invalid payload") };

      return andThen(check(schema, value), (checked) =>
        "refusal" in checked
          ? { meta: checked.refusal, issue: checked.issue }
          : { meta: metaOf(checked.value, assigns) },
      );
    },
  };
}
