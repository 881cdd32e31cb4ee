import { type JsonObject, put } from "../../shared/json.js";
import { fill, keysOf } from "./large-objects.js";

/** `console.log` of Node 26 and of Bun passes by all proxies. But each reads one of these properties before it lists the keys. */
const READ_BY_LOG = [Symbol.toStringTag, Symbol.for("nodejs.util.inspect.custom")];

/**
 * The copy of a large object for its draft. It gets each key when that is first used, and all keys only when something needs them, such as
 * `Object.keys` or `console.log`. As the handler of a proxy, it notices that.
 */
export class LazyCopy implements ProxyHandler<object> {
  /** The keys that were used or added. Those that were added are in their order. */
  readonly object: Record<string, unknown> = {};
  /** The keys that were deleted. Some may have been added again. */
  readonly deleted = new Set<string>();
  isComplete = false;
  readonly base: JsonObject;

  constructor(base: JsonObject) {
    this.base = base;
    for (const key of READ_BY_LOG)
      Object.defineProperty(this.object, key, { get: () => this.complete(), configurable: true });
  }

  /** Call it before each use of a key of `object`. */
  load(key: string | symbol): void {
    if (this.isComplete || typeof key === "symbol" || Object.hasOwn(this.object, key)) return;

    if (Object.hasOwn(this.base, key) && !this.deleted.has(key)) put(this.object, key, this.base[key]);
  }

  /** Gives `object` all its keys, in their order. */
  complete(): void {
    if (this.isComplete) return;
    this.isComplete = true;
    for (const key of READ_BY_LOG) Reflect.deleteProperty(this.object, key);

    const used = Object.entries(this.object);
    for (const [key] of used) delete this.object[key];

    fill(this.object, keysOf(this.base), (key) => (this.deleted.has(key) ? undefined : this.base[key]));
    for (const [key, value] of used) put(this.object, key, value);
  }

  ownKeys(object: object): (string | symbol)[] {
    this.complete();
    return Reflect.ownKeys(object);
  }

  preventExtensions(object: object): boolean {
    this.complete();
    return Reflect.preventExtensions(object);
  }
}
