import type { StandardSchemaV1 } from "@standard-schema/spec";

const known = new WeakMap<StandardSchemaV1, ReadonlySet<unknown>>();

/**
 * The field names that a schema declares, at any depth. Standard Schema doesn't tell them, so they're taken from the schema's own data.
 * Those of another library, or behind a lazy schema, may be missing.
 */
export function declaredFields(schema: StandardSchemaV1): ReadonlySet<unknown> {
  const fields = known.get(schema) ?? findFields(schema);
  known.set(schema, fields);
  return fields;
}

function findFields(schema: StandardSchemaV1): ReadonlySet<string> {
  const fields = new Set<string>();
  const visited = new Set<object>();

  function visit(name: string, part: unknown): unknown {
    // ArkType has a list of `{ key, value }`.
    if (name === "key" && typeof part === "string") fields.add(part);
    if (typeof part !== "object" || part === null || visited.has(part)) return undefined;

    // Zod has `shape`, and Valibot has `entries`.
    if (name === "shape" || name === "entries") for (const field of Object.keys(part)) fields.add(field);
    visited.add(part);
    return part;
  }

  try {
    // Only for its traversal, which also calls ArkType's `toJSON`.
    JSON.stringify(schema, visit);
  } catch {
    // A getter of the schema has thrown. The fields so far are still its own.
  }
  return fields;
}
