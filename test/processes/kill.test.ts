/** What Simurgh is for, seen from outside: the examples on three nodes behind the embedded load balancer, with `kill -9`. */

import { connect } from "simurgh/client";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { WebSocket } from "ws";
import { pidOf } from "../support/chat/chat-nodes.js";
import { startExample } from "../support/fleet/example-fleet.js";
import type { Fleet } from "../support/fleet/fleet.js";
import { ask } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { slowTest } from "../support/rounds.js";
import { until } from "../support/wait.js";

const nodes = ["n1@127.0.0.1", "n2@127.0.0.1", "n3@127.0.0.1"];

/** The time between two pushes of a user. */
const pauseMs = 100;

/** What the end of a suite must stop. */
const ends: (() => unknown)[] = [];

async function endAll(): Promise<void> {
  for (const end of ends.splice(0).reverse()) await end();
}

async function start(example: string): Promise<Fleet> {
  const fleet = await startExample(example, nodes.length, {});
  ends.push(() => fleet.end());

  expect(await fleet.up.line("ready ")).toBe(`ready http://localhost:${fleet.port}`);
  return fleet;
}

function open({ port }: Fleet) {
  const client = connect(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
  ends.push(() => client.disconnect());
  return client;
}

/** Kills a node, and waits until it is ready again. `work` runs again and again meanwhile. */
async function kill(fleet: Fleet, node: string, work: () => Promise<unknown>): Promise<void> {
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

async function enterDemo(fleet: Fleet, name: string) {
  const client = open(fleet);
  const [room, poll] = [client.channel("room:lobby"), client.channel("poll")];
  const seen: string[] = [];
  const sent: string[] = [];
  room.on("new_msg", (message) => void seen.push(Object(message).body));
  room.on("history", (notice) => void (Object(notice).recovered || seen.push("a gap")));
  await Promise.all([room.join({ name, since: "" }), poll.join()]);

  function sayAndVote(): Promise<unknown> {
    const body = `${name} ${sent.length}`;
    sent.push(body);
    return Promise.all([room.push("new_msg", { body }), poll.push("vote", { choice: "Tea" })]);
  }
  return { name, poll, seen, sent, sayAndVote };
}

type User = Awaited<ReturnType<typeof enterDemo>>;

// The same users stay through all kills, so one of the kills hits the owner of their poll.
describe("the demo", () => {
  let fleet: Fleet;
  let users: User[] = [];

  beforeAll(async () => {
    fleet = await start("chat");
    users = await Promise.all(["Ada", "Bob", "Cy"].map((name) => enterDemo(fleet, name)));
  });
  afterAll(endAll);

  test("serves its page", async () => {
    expect((await ask(fleet.port)).body).toContain("<title>");
  });

  test.each(nodes)("loses and repeats no message or vote when %s is killed", async (node) => {
    await kill(fleet, node, () => Promise.all(users.map((user) => user.sayAndVote())));

    const count = users.flatMap(({ sent }) => sent).length;
    const hasAll = ({ seen, poll }: User) => seen.length >= count && Object(poll.state).Tea >= count;
    await until(() => users.every(hasAll), "all users have all messages and votes");

    for (const { name, poll, seen, sent } of users) {
      expect(seen).toEqual(users[0]?.seen);
      expect(seen).toHaveLength(count);
      expect(seen.filter((body) => body.startsWith(name))).toEqual(sent);
      expect(poll.state).toEqual({ Tea: count, Coffee: 0, Juice: 0 });
    }
  });
});

// Its timer alone takes 10 s.
slowTest("an auction counts each bid once while its nodes are killed, and its timer fires once", async () => {
  onTestFinished(endAll);
  const fleet = await start("auction");
  const [ada, bob] = [open(fleet).channel("auction:vase"), open(fleet).channel("auction:vase")];
  const sold: unknown[] = [];
  bob.on("sold", (bid) => void sold.push(bid));
  await Promise.all([ada.join({ name: "Ada" }), bob.join({ name: "Bob" })]);

  // A bid that counted twice would be refused as too low.
  let amount = 0;
  async function bid(): Promise<void> {
    amount++;
    expect(await ada.push("bid", { amount })).toEqual({ amount });
  }
  for (const node of nodes) await kill(fleet, node, bid);

  await until(() => Object(bob.state).isSold && sold.length > 0, "the auction has closed", 20_000);
  expect(sold).toEqual([{ amount, by: "Ada" }]);
  const bids = [0, 1, 2, 3, 4, 5].map((back) => ({ amount: amount - back, by: "Ada" }));
  expect(bob.state).toMatchObject({ bids });
});
