import { LONG_FROM_ITEMS } from "../once-per-list.js";

/** The items of long lists by their ids. These maps never change. */
const indexes = new WeakMap<readonly unknown[], ReadonlyMap<string, unknown>>();

type Items<Item> =
  | { readonly kind: "shared"; readonly byId: ReadonlyMap<string, Item>; readonly list: readonly Item[] }
  | { readonly kind: "edited"; readonly byId: Map<string, Item>; list?: readonly Item[] | undefined };

/** A list of a record, which a commit edits like a `Map`. Until an item changes, nothing is copied, and the next record gets the same list. */
export class KeyedList<Item> {
  #items: Items<Item>;

  /** `list` MUST never change. Of two items with the same id, the later one stays. */
  constructor(list: readonly Item[], idOf: (item: Item) => string) {
    // An index has the items of its list.
    const known = indexes.get(list) as ReadonlyMap<string, Item> | undefined;
    if (known !== undefined) {
      this.#items = { kind: "shared", byId: known, list };
      return;
    }

    const byId = new Map<string, Item>();
    for (const item of list) byId.set(idOf(item), item);
    this.#items = byId.size === list.length ? share(list, byId) : { kind: "edited", byId };
  }

  get size(): number {
    return this.#items.byId.size;
  }

  get(id: string): Item | undefined {
    return this.#items.byId.get(id);
  }

  has(id: string): boolean {
    return this.#items.byId.has(id);
  }

  /** In the order in which they were added. Later changes don't affect the result. */
  values(): readonly Item[] {
    if (this.#items.kind === "shared") return this.#items.list;

    this.#items.list ??= [...this.#items.byId.values()];
    return this.#items.list;
  }

  /** Like `values`, for the next record, whose commits then needn't index the list again. */
  toStored(): readonly Item[] {
    const list = this.values();
    this.#items = share(list, this.#items.byId);
    return list;
  }

  /** `id` MUST be that of the item. */
  set(id: string, item: Item): void {
    if (this.get(id) !== item) this.#edit().set(id, item);
  }

  delete(id: string): void {
    if (this.has(id)) this.#edit().delete(id);
  }

  clear(): void {
    this.#items = { kind: "edited", byId: new Map() };
  }

  #edit(): Map<string, Item> {
    const byId = this.#items.kind === "edited" ? this.#items.byId : new Map(this.#items.byId);
    this.#items = { kind: "edited", byId };
    return byId;
  }
}

function share<Item>(list: readonly Item[], byId: ReadonlyMap<string, Item>): Items<Item> {
  if (list.length >= LONG_FROM_ITEMS) indexes.set(list, byId);
  return { kind: "shared", byId, list };
}
