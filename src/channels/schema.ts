import type { StandardSchemaV1 } from "@standard-schema/spec";
import { andThen, type MaybePromise, type Reply } from "../shared/result.js";
import { Refusal } from "./delivery/refusal.js";

/** The result of a check: the output of the schema, or the reply to the client. */
export type Checked = { readonly value: unknown } | { readonly refusal: Reply; readonly issue: string };

const ISSUES_MAX = 20;

/** Whether a value is a Standard Schema. */
export function isSchema(value: unknown): boolean {
  return typeof Object(value)["~standard"]?.validate === "function";
}

/** Validates a value. Synchronous schemas return a value instead of a promise. */
export function check(schema: StandardSchemaV1 | undefined, value: unknown): MaybePromise<Checked> {
  if (schema === undefined) return { value };
  return andThen(schema["~standard"].validate(value), toChecked);
}

function toChecked(result: StandardSchemaV1.Result<unknown>): Checked {
  if (result.issues === undefined) return { value: result.value };
  const issues = result.issues.slice(0, ISSUES_MAX).map(({ message, path = [] }) => ({
    message,
    path: path.map(keyOf),
  }));
  const [first] = issues;
  return {
    refusal: new Refusal("invalid payload", { issues }),
    issue: [first?.path.join("."), first?.message].filter(Boolean).join(": "),
  };
}

function keyOf(step: PropertyKey | StandardSchemaV1.PathSegment): string | number {
  const key = typeof step === "object" ? step.key : step;
  return typeof key === "symbol" ? String(key) : key;
}
