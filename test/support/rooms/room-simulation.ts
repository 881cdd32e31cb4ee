import { expect } from "vitest";
import { Prng } from "../prng.js";
import { counter } from "./room-apps.js";
import { pass, type RoomClient, type RoomCluster, type RoomNode } from "./room-cluster.js";

const STEPS = 150;

/** Retries its push with the same id until there is a definite reply, also on other nodes. */
class User {
  readonly name: string;
  /** One for each connection, the newest last. */
  readonly clients: RoomClient[] = [];
  readonly counts: number[] = [];
  #node: RoomNode | undefined;
  #pushes = 0;
  #unanswered: string | undefined;
  #status: "joining" | "ready" | "waiting" = "joining";

  constructor(name: string) {
    this.name = name;
  }

  get isDone(): boolean {
    return this.#status === "ready" && this.#unanswered === undefined && this.#node?.isDead === false;
  }

  async step(someNode: RoomNode, wantsMore: boolean): Promise<void> {
    const client = this.clients.at(-1);
    if (client === undefined || this.#node?.isDead !== false) return this.moveTo(someNode);
    if (this.#status !== "ready") return;

    if (wantsMore) this.#unanswered ??= `once:${this.name}-${++this.#pushes}`;
    if (this.#unanswered === undefined) return;

    this.#status = "waiting";
    void client.push("add", {}, this.#unanswered).then(({ status, response }) => {
      if (client !== this.clients.at(-1)) return;

      this.#status = "ready";
      if (status !== "ok") return;
      this.#unanswered = undefined;
      this.counts.push(Number(response.count));
    });
  }

  async moveTo(node: RoomNode): Promise<void> {
    this.clients.at(-1)?.session.onClose();
    const client = await node.connect("room:1", this.name);
    this.clients.push(client);
    this.#node = node;
    this.#status = "joining";

    void client.push("phx_join").then(({ status }) => {
      if (client !== this.clients.at(-1)) return;

      if (status === "ok") this.#status = "ready";
      else this.#node = undefined;
    });
  }
}

/** Five nodes and six users, with faults chosen by the seed. Returns the broken promises. */
export async function simulateRoom(nodes: RoomCluster, seed: number): Promise<string[]> {
  const random = new Prng(seed);
  const pick = <Item>(items: readonly Item[]) =>
    items[Math.floor(random.fraction() * items.length)] ?? expect.fail();
  const users = ["a", "b", "c", "d", "e", "f"].map((name) => new User(name));
  const thaws = new Map<RoomNode, () => void>();
  for (let count = 0; count < 5; count++) await nodes.start(counter);

  const heal = () => {
    nodes.split([]);
    for (const thaw of thaws.values()) thaw();
    thaws.clear();
    for (const node of nodes.live) Object.assign(node, { storeAccess: "ok", writeFault: undefined });
  };
  const faults: ((node: RoomNode) => unknown)[] = [
    heal,
    heal,
    (node) => node.kill(),
    (node) => nodes.split([node, pick(nodes.live)]),
    (node) => thaws.has(node) || thaws.set(node, node.freeze()),
    (node) => Object.assign(node, { storeAccess: pick(["fails", "hangs"]) }),
    (node) => pick(users).moveTo(node),
    (node) => {
      node.writeFault = (_write, passOn) => passOn().then(() => Promise.reject(new Error("no answer")));
    },
    (node) => {
      node.writeFault = (_write, passOn) => passOn().finally(() => node.kill());
    },
  ];

  for (let step = 0; step < STEPS || !users.every((user) => user.isDone); step++) {
    if (step > STEPS * 3) return ["a push got no reply"];
    if (step === STEPS) heal();
    if (nodes.live.length < 4) await nodes.start(counter);
    if (step < STEPS && random.fraction() < 0.15) await pick(faults)(pick(nodes.live));

    for (const user of users) await user.step(pick(nodes.live), step < STEPS);
    await pass(pick([1, 2, 3, 5, 20, 400]));
  }

  await pass(6_000);
  return judge(users);
}

/** By what the clients saw. */
function judge(users: readonly User[]): string[] {
  const broken: string[] = [];
  const counts = users.flatMap((user) => user.counts).sort((a, b) => a - b);
  if (counts.length < 20) broken.push(`only ${counts.length} pushes were answered`);
  if (counts.some((count, index) => count !== index + 1)) broken.push("a push was lost, or counted twice");

  for (const { name, clients } of users) {
    let newest = 0;
    for (const client of clients) {
      let heard: number | undefined;
      for (const { event, payload } of client.events) {
        const count = Number(Object(payload.state ?? payload).count);
        const expected = event === "counted" ? (heard ?? Number.NaN) + 1 : (heard ?? count);
        if (count !== expected) broken.push(`${name} got ${event} ${count} after ${heard}`);
        if (count < newest) broken.push(`${name} went back from ${newest} to ${count}`);
        if (payload.recovered === false) broken.push(`${name} was told of a gap`);
        heard = count;
        newest = count;
      }
    }
    if (Object(clients.at(-1)?.state).count !== counts.length) broken.push(`${name} lacks the newest state`);
  }
  return broken;
}
