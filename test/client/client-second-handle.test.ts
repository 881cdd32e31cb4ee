import { describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { pass, settled } from "../simulator/pages/time.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { useSimulatedClient } from "../support/clients/simulated-client.js";
import { delay } from "../support/rooms/room-cluster.js";

const start = useSimulatedClient();

describe.each([
  ["JSON", {}],
  ["binary", new Uint8Array(1)],
])("%s events", (_kind, payload) => {
  async function open() {
    const server = { checkMs: 300 };
    const chat = channel<{ stored: object; checked: object; unstored: object }>()
      .history("stored", "checked")
      .join()
      .intercept("checked", async (ch, message) => {
        await delay(server.checkMs);
        ch.push("checked", message);
      });
    const app = socket({ auth: { verifier: jsonVerifier }, connect: () => ({}) }).channel("chat", chat);
    const { client, network, node } = await start(app);

    function join(since?: string) {
      const handle = client.channel("chat");
      const events: string[] = [];
      for (const event of ["stored", "checked", "unstored"]) handle.on(event, () => events.push(event));
      return { handle, events, joined: handle.join({ since }) };
    }

    const first = join();
    await settled(first.joined);
    await pass(500);
    return {
      server,
      client,
      network,
      first,
      join,
      send: (event: string) => node.core.broadcast("chat", event, payload),
    };
  }

  it("all reach a handle that joins during an outage", async () => {
    const { network, first, join, send } = await open();
    network.drop(500);
    await pass(20);
    const second = join("-50");
    send("checked");
    send("stored");
    void second.joined.then(() => send("unstored"));

    await pass(5_000);
    expect(first.events).toEqual(["unstored", "checked", "stored"]);
    expect(second.events).toEqual(first.events);
  });

  it.each([undefined, "-50"])(
    "wait behind an intercept for a handle that joins during a sign-in, since %s",
    async (since) => {
      const { client, first, join, send } = await open();
      void client.renewToken();
      const second = join(since);
      send("checked");
      send("stored");

      await pass(5_000);
      expect(first.events).toEqual(["checked", "stored"]);
      expect(second.events).toEqual(first.events);
    },
  );

  it("arrive once if they cross a handle's request for earlier ones", async () => {
    const { first, join, send } = await open();
    const second = join("-50");
    send("stored");

    await pass(1_000);
    expect([first.events, second.events]).toEqual([["stored"], ["stored"]]);
  });

  it("survive an outage after a rejoin that has crossed an intercept", async () => {
    const { server, network, first, send } = await open();
    for (const event of ["checked", "stored", "checked", "stored"]) send(event);
    // The first stored event is on its way, and the second check has begun.
    await pass(301);
    server.checkMs = 1_000;
    void first.handle.rejoin();
    await pass(600);
    network.drop(100);

    await pass(5_000);
    expect(first.events.filter((event) => event === "stored")).toHaveLength(2);
  });

  it("arrive once if they cross a rejoin", async () => {
    const { first, send } = await open();
    void first.handle.rejoin();
    send("stored");

    await pass(1_000);
    expect(first.events).toEqual(["stored"]);
  });
});
