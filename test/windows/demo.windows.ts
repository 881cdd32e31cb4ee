import { beforeAll, expect, test } from "vitest";
import { freePort } from "../support/http.js";
import { lasting } from "../support/lasting.js";
import { until } from "../support/wait.js";
import { joinAt } from "./clients.js";
import { installDemo } from "./clone.js";
import { useMachine } from "./wine.js";

const machine = useMachine();
const READY = /ready http:\/\/localhost:\d+/;
let port = 0;
/** In all runs of the demo. */
let votes = 0;

beforeAll(async () => {
  await installDemo(machine);
  port = await freePort();
  machine.env.PORT = String(port);
});

test.each(["cmd.exe", "PowerShell"] as const)(
  "in %s, the demo loses no vote when its button kills a node, and Ctrl-C ends it",
  async (shell) => {
    const demo = await machine.serve(shell, machine.clone, "npm start", READY);
    const users = [await joinAt(port, "poll"), await joinAt(port, "poll"), await joinAt(port, "poll")];
    const vote = () =>
      Promise.all(users.map(({ room }) => room.push("vote", { choice: "Tea" }).then(() => votes++)));
    await vote();

    const chat = (await joinAt(port, "poll")).client.channel("room:lobby");
    await chat.join({ name: "Ada" });
    await chat.push("kill", {});

    const isBack = () => /died.*ready at/s.test(demo.screen());
    for (let round = 0; round < 300 && !isBack(); round++) await Promise.all([vote(), lasting(100)]);
    expect(isBack(), demo.screen()).toBe(true);

    await until(() => users.every(({ room }) => Object(room.state).Tea >= votes), "all users have all votes");
    for (const { room } of users) expect(room.state).toEqual({ Tea: votes, Coffee: 0, Juice: 0 });

    await demo.pressCtrlC();
    await demo.shows(/(n\d@127\.0\.0\.1 stopped.*){3}/s);
  },
);

test("the nodes stop when npm is killed", async () => {
  await machine.serve("cmd.exe", machine.clone, "npm start", READY);
  const npm = [...machine.nodeProcesses()].filter(([, line]) => line.includes("npm-cli.js"));
  expect(npm).toHaveLength(1);

  for (const [pid] of npm) process.kill(pid, "SIGKILL");

  await until(() => machine.nodeProcesses().size === 0, "no Node process is left", 30_000);
});
