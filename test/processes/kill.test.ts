import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { Fleet } from "../support/fleet/fleet.js";
import { endAll, kill, nodes, open, start } from "../support/fleet/killed-example.js";
import { ask } from "../support/http.js";
import { until } from "../support/wait.js";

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
