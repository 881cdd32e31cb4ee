import { channel, error } from "simurgh";
import { describe, expect, it } from "vitest";
import { pass, settled, useRoomCluster } from "../../support/room-cluster.js";

const cluster = useRoomCluster();

const game = channel<{ drawn: { card: number } }, { name: string }>()
  .state(() => ({ deck: [1, 2, 3] }))
  .join(() => {})
  .view(({ deck }, { name }) => ({ cardsLeft: deck.length, name }))
  .action("shuffle", (room) => void room.state.deck.reverse())
  .action("look", () => {})
  .action("cheat", () => error({ reason: "no" }))
  .action("draw", (room) => {
    const card = room.state.deck.pop() ?? 0;
    room.broadcast("drawn", { card });
    return { card };
  })
  .on("rename", (ch) => {
    ch.assigns.name = "Eve";
    return {};
  });

describe("a view", () => {
  it("hides nothing of broadcasts, of replies, or from the server", async () => {
    const node = await cluster().start(game);
    const ada = await node.join("room:1");

    expect(await ada.ask("draw")).toEqual({ status: "ok", response: { card: 3 } });
    expect(ada.payloads("drawn")).toEqual([{ card: 3 }]);
    expect(ada.state).toEqual({ cardsLeft: 2, name: "Ada" });
    expect(await settled(node.endpoint.room("room:1").state())).toEqual({ deck: [1, 2] });
  });

  it("sends each client of a node its own states and diffs", async () => {
    const node = await cluster().start(game);
    const ada = await node.join("room:1", "Ada");
    const bob = await node.join("room:1", "Bob");
    for (const client of [ada, bob]) await client.ask("phx_room_diffs");

    await ada.ask("rename");
    await ada.ask("draw");
    await pass(10);

    expect(bob.state).toEqual({ cardsLeft: 3, name: "Bob" });
    expect(JSON.stringify(ada.payloads("room_diff"))).toContain("Eve");
    expect(JSON.stringify(bob.payloads("room_diff"))).not.toContain("Eve");
  });

  it("runs again for a new state, and not when only the assigns change", async () => {
    const ada = await (await cluster().start(game)).join("room:1");

    for (const event of ["rename", "look", "cheat"]) await ada.ask(event);
    await pass(2_000);
    expect(ada.payloads("room_state")).toHaveLength(1);

    await ada.ask("draw");
    expect(ada.state).toEqual({ cardsLeft: 2, name: "Eve" });
  });

  it("cannot change what the next client sees", async () => {
    const careless = channel<object, { name: string }>()
      .state(() => ({ deck: [1, 2, 3] }))
      .join(() => {})
      .view(({ deck }, { name }) => ({ deck: name === "Eve" ? Object(deck).reverse() : deck }));
    const node = await cluster().start(careless);

    // Whether Eve's view may throw is not the question here.
    await node.join("room:1", "Eve").catch(() => {});
    expect((await node.join("room:1", "Ada")).state).toEqual({ deck: [1, 2, 3] });
  });

  it("leaves the changes that it hides in the version", async () => {
    const ada = await (await cluster().start(game)).join("room:1");

    await ada.ask("shuffle");
    await ada.ask("draw");

    const [before = 0, after] = ada.payloads("room_state").map(({ version }) => Number(version));
    expect(after).toBe(before + 2);
  });
});
