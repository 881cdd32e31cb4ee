/** What the clients do in one row of a table. */
export interface Workload {
  /** The argument that selects the row. */
  readonly name: string;
  readonly title: string;
  /** Each room counts its actions. `list`, `object` and `viewed` also hold cards, `points` cards without text, and `text` the words that a task appends. */
  readonly kind: "counter" | "list" | "object" | "viewed" | "points" | "text";
  /** The number of cards. */
  readonly items: number;
  readonly rooms: number;
  readonly clientsPerRoom: number;
  /** Actions that each client has sent, and that have no reply yet. */
  readonly underWay: number;
  /** Long enough for V8 to have compiled the hot code, which takes some thousand commits. */
  readonly warmUpMs: number;
  /** Turns of one second. */
  readonly rounds: number;
  /** The wanted ratio of the actions per CPU second to the last release. */
  readonly aim?: number;
}

const ONE_CLIENT: Workload = {
  name: "one-client",
  title: "one client",
  kind: "counter",
  items: 0,
  rooms: 1,
  clientsPerRoom: 1,
  underWay: 1,
  warmUpMs: 25_000,
  rounds: 15,
};

const ONE_ROOM: Workload = {
  ...ONE_CLIENT,
  name: "one-room",
  title: "one room, 50 clients",
  clientsPerRoom: 50,
  warmUpMs: 10_000,
};

export const MANY_ROOMS: Workload = {
  ...ONE_CLIENT,
  name: "many-rooms",
  title: "200 rooms, 3 clients each",
  rooms: 200,
  clientsPerRoom: 3,
  warmUpMs: 10_000,
};

export const BOARD: Workload = {
  ...ONE_CLIENT,
  name: "board",
  title: "a board of 2,000 items, 10 clients",
  kind: "list",
  items: 2_000,
  clientsPerRoom: 10,
  warmUpMs: 4_000,
};

export const BOARD_BY_ID: Workload = {
  ...BOARD,
  name: "board-by-id",
  title: "the same board by id",
  kind: "object",
};

const BOARD_WITH_VIEW: Workload = {
  ...BOARD,
  name: "board-with-view",
  title: "the same board by id, with a view",
  kind: "viewed",
};

export const UNDER_WAY: Workload = {
  ...ONE_CLIENT,
  name: "under-way",
  title: "one client with 20 actions under way",
  underWay: 20,
};

const STREAMS: Workload = {
  ...ONE_CLIENT,
  name: "streams",
  title: "50 rooms, a task appends 100 words a second",
  kind: "text",
  rooms: 50,
  warmUpMs: 4_000,
  aim: 1.5,
};

/** A workload that is bound by the cost of an action, on a warm node and on one that V8 is still compiling. */
function warmAndNew(workload: Workload): Workload[] {
  const warm = { ...workload, warmUpMs: ONE_CLIENT.warmUpMs, aim: 1.25 };
  return [
    warm,
    { ...warm, name: `${warm.name}-new`, title: `${warm.title}, after 8 s`, warmUpMs: 8_000, rounds: 5 },
  ];
}

export const WORKLOADS = [
  ...warmAndNew(ONE_CLIENT),
  ONE_ROOM,
  MANY_ROOMS,
  ...warmAndNew(BOARD),
  BOARD_BY_ID,
  BOARD_WITH_VIEW,
  ...warmAndNew(UNDER_WAY),
  STREAMS,
];

/** A topic tells the server what its room holds. */
export function topicsOf({ kind, items, rooms }: Workload): string[] {
  return Array.from({ length: rooms }, (_, index) => `${kind}:${items}:${index}`);
}
