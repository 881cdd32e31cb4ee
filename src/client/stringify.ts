import { describeLoss, lossOf } from "../shared/json-loss.js";

/** `JSON.stringify` for the application's values. Throws a `TypeError` that names the field if JSON would drop its content. */
export function stringify(value: unknown, root = "payload"): string {
  const fields = new Map<unknown, string>();

  return JSON.stringify(value, function (key, given) {
    // JSON would keep an error's fields, but drop its message.
    const written = given instanceof Error ? { ...given, message: given.message } : given;
    const parent = fields.get(this);
    const isItem = Array.isArray(this);
    const field = parent === undefined ? root : parent + (isItem ? `[${key}]` : `.${key}`);

    const loss = lossOf(this[key], written, parent !== undefined && !isItem);
    if (loss) throw new TypeError(describeLoss(field, loss));

    if (typeof written === "object") fields.set(written, field);
    return written;
  });
}
