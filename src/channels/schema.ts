import type { StandardSchemaV1 } from "@standard-schema/spec";
import { andThen, type MaybePromise, type Reply } from "../shared/result.js";
import { declaredFields } from "./declared-fields.js";
import { Refusal } from "./delivery/refusal.js";

/** The result of a check: the output of the schema, or the reply to the client. */
export type Checked = { readonly value: unknown } | Mismatch;

interface Mismatch {
  /** Its issues can quote the payload, so only the sender may get them. */
  readonly refusal: Reply;
  /** Where the first issue is, such as `payload.users.*.password`. It has nothing of the payload, so it can be logged. */
  readonly issue: string;
}

const ISSUES_MAX = 20;

/** Whether a value is a Standard Schema. */
export function isSchema(value: unknown): boolean {
  return typeof Object(value)["~standard"]?.validate === "function";
}

/** Validates a value. Synchronous schemas return a value instead of a promise. */
export function check(schema: StandardSchemaV1 | undefined, value: unknown): MaybePromise<Checked> {
  if (schema === undefined) return { value };
  return andThen(schema["~standard"].validate(value), (result) => toChecked(schema, result));
}

function toChecked(schema: StandardSchemaV1, result: StandardSchemaV1.Result<unknown>): Checked {
  if (result.issues === undefined) return { value: result.value };

  const issues = result.issues.slice(0, ISSUES_MAX).map(({ message, path = [] }) => ({
    message,
    path: path.map(keyOf),
  }));

  // The client chooses all other keys: those of a record, and unexpected ones. A number can be such a key, too.
  const declared = declaredFields(schema);
  const steps = Array.from(issues[0]?.path ?? [], (key) => (declared.has(key) ? key : "*"));

  return { refusal: new Refusal("invalid payload", { issues }), issue: ["payload", ...steps].join(".") };
}

function keyOf(step: PropertyKey | StandardSchemaV1.PathSegment): string | number {
  const key = typeof step === "object" ? step.key : step;
  return typeof key === "symbol" ? String(key) : key;
}
