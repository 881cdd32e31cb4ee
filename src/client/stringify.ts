import { describeLoss, lossOf } from "../shared/json-loss.js";

/** `JSON.stringify` for the application's values. Throws a `TypeError` that names the field if JSON would drop its content. */
export function stringify(value: unknown, root = "payload"): string {
  const fields = new Map<unknown, string>();

  return JSON.stringify(value, function (key, given) {
    if (typeof given === "string" || Number.isFinite(given)) return given;

    // JSON would keep an error's fields, but drop its message.
    const written = given instanceof Error ? { ...given, message: given.message } : given;
    const isItem = Array.isArray(this);
    const field = (): string => {
      const parent = fields.get(this);
      return parent ? parent + (isItem ? `[${key}]` : `.${key}`) : root;
    };

    const loss = lossOf(written ?? this[key], written, !isItem && fields.size > 0);
    if (loss) throw new TypeError(describeLoss(field(), loss));

    if (typeof written === "object") fields.set(written, field());
    return written;
  });
}
