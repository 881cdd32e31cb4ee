/** What Simurgh is for, seen from outside: the examples on three nodes behind the embedded load balancer, with `kill -9`. */

import { connect } from "simurgh/client";
import { expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { pidOf } from "../support/chat/chat-nodes.js";
import { startExample } from "../support/fleet/example-fleet.js";
import type { Fleet } from "../support/fleet/fleet.js";
import { ask } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { isThorough } from "../support/rounds.js";
import { until } from "../support/wait.js";

const nodes = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];

/** The chat has a user on each node, so each kill hits one. */
const victims = isThorough ? nodes : nodes.slice(0, 1);

/** The time between two pushes of a user. */
const pauseMs = 100;

async function start(example: string): Promise<Fleet> {
  const fleet = await startExample(example, nodes.length, {});
  onTestFinished(() => fleet.end());

  expect(await fleet.up.line("ready ")).toBe(`ready http://localhost:${fleet.port}`);
  return fleet;
}

function open({ port }: Fleet) {
  const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
  onTestFinished(() => client.disconnect());
  return client;
}

/** Kills each victim, the next one as soon as the last one is ready again. `work` runs again and again meanwhile. */
async function killInTurn(fleet: Fleet, work: () => Promise<unknown>): Promise<void> {
  for (const node of victims) {
    const killed = await pidOf(fleet, node);
    const isBack = async () => (await fleet.nodes()).every(({ pid, ready }) => ready && pid !== killed);

    const underWay = work();
    process.kill(killed, "SIGKILL");
    await underWay;

    // A push that fails must fail the test, so it is not part of the condition.
    let isWaiting = true;
    const back = until(isBack, `${node} is ready again`, 20_000).finally(() => {
      isWaiting = false;
    });
    while (isWaiting) await Promise.all([work(), Promise.race([back, lasting(pauseMs)])]);
    await back;
  }
}

test("the demo delivers each message once and in order, and counts each vote once, while nodes are killed", async () => {
  const fleet = await start("chat");
  expect((await ask(fleet.port)).body).toContain("<title>");

  const users = await Promise.all(
    ["Ada", "Bob", "Cy"].map(async (name) => {
      const client = open(fleet);
      const [room, poll] = [client.channel("room:lobby"), client.channel("poll")];
      const seen: string[] = [];
      room.on("new_msg", (message) => void seen.push(Object(message).body));
      room.on("history", (notice) => void (Object(notice).recovered || seen.push("a gap")));
      const [{ node }] = await Promise.all([room.join({ name, since: "" }).then(Object), poll.join()]);
      return { name, node, room, poll, seen, sent: [] as string[] };
    }),
  );
  expect(users.map(({ node }) => node).sort()).toEqual(nodes);

  await killInTurn(fleet, () =>
    Promise.all(
      users.map(({ name, room, poll, sent }) => {
        const body = `${name} ${sent.length}`;
        sent.push(body);
        return Promise.all([room.push("new_msg", { body }), poll.push("vote", { choice: "Tea" })]);
      }),
    ),
  );

  const count = users.flatMap(({ sent }) => sent).length;
  await until(() => users.every(({ seen }) => seen.length >= count), "all users have all messages");
  for (const { name, seen, sent } of users) {
    expect(seen).toEqual(users[0]?.seen);
    expect(seen).toHaveLength(count);
    expect(seen.filter((body) => body.startsWith(name))).toEqual(sent);
  }

  await until(() => users.every(({ poll }) => Object(poll.state).Tea >= count), "all users have all votes");
  for (const { poll } of users) expect(poll.state).toEqual({ Tea: count, Coffee: 0, Juice: 0 });
});

// Its timer alone takes 10 s.
if (isThorough) {
  test("an auction counts each bid once while its nodes are killed, and its timer fires once", async () => {
    const fleet = await start("auction");
    const [ada, bob] = [open(fleet).channel("auction:vase"), open(fleet).channel("auction:vase")];
    const sold: unknown[] = [];
    bob.on("sold", (bid) => void sold.push(bid));
    await Promise.all([ada.join({ name: "Ada" }), bob.join({ name: "Bob" })]);

    // A bid that counted twice would be refused as too low.
    let amount = 0;
    await killInTurn(fleet, async () => {
      amount++;
      expect(await ada.push("bid", { amount })).toEqual({ amount });
    });

    await until(() => Object(bob.state).isSold && sold.length > 0, "the auction has closed", 20_000);
    expect(sold).toEqual([{ amount, by: "Ada" }]);
    const bids = [0, 1, 2, 3, 4, 5].map((back) => ({ amount: amount - back, by: "Ada" }));
    expect(bob.state).toMatchObject({ bids });
  });
}
