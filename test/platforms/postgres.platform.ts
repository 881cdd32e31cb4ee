import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { freePort } from "../support/http.js";
import { createProject } from "../support/package/installed-package.js";
import { until } from "../support/wait.js";
import { startDatabase, untilEngineIs } from "./database.js";
import { type Instance, type OnTestFinished, startInstance, stopInstance } from "./instance.js";
import { platforms, strictestPlatforms } from "./platforms.js";
import { buildOldProject, buildProject, releaseOn } from "./project.js";
import { emulatedRouter } from "./routers.js";
import { joinChat } from "./users.js";

const USERS = 12;

const homes = [createProject(), createProject()] as const;
const folders = { this: "", "the last": "" };
beforeAll(async () => {
  folders.this = await buildProject(homes[0]);
  folders["the last"] = await buildOldProject(homes[1]);
});
afterAll(() => {
  for (const home of homes) rmSync(home, { recursive: true });
});

const deploys = [
  ...strictestPlatforms.map((platform) => ({ platform, from: "this" as const })),
  ...platforms.map((platform) => ({ platform, from: "the last" as const })),
];

async function joinChatAndList(port: number, name: string, onTestFinished: OnTestFinished) {
  const chat = await joinChat(port, name, onTestFinished);
  const list = chat.client.channel("list:1");
  await list.join();

  return {
    ...chat,
    items: (): string[] => Object(list.state).items,
    where: async (): Promise<number> => Object(await list.push("where", {})).port,
    write: (text: string) => Promise.all([chat.say(text), list.push("add", { item: text })]),
  };
}

type User = Awaited<ReturnType<typeof joinChatAndList>>;

/** The users take turns to write a text to the chat and to the list. */
function startWriting(users: readonly User[], onTestFinished: OnTestFinished) {
  const sent: string[] = [];
  const replies: unknown[] = [];

  const timer = setInterval(() => {
    const text = `text ${sent.length}`;
    const user = users[sent.length % users.length];
    sent.push(text);
    replies.push(user?.write(text).then(() => "ok", String));
  }, 100);
  const stop = () => clearInterval(timer);
  onTestFinished(stop);

  async function oneRound(): Promise<void> {
    const count = sent.length + users.length;
    await until(() => sent.length >= count, "each user has written once more");
  }

  return { sent, replies, oneRound, stop };
}

async function instancesOf(users: readonly User[]): Promise<Set<number>> {
  return new Set(await Promise.all(users.map((user) => user.where())));
}

describe("with PostgreSQL and a secret alone, two instances share a room and a chat through a deploy and a restart of the database", () => {
  test.for(deploys)(
    "on $platform.name, from $from release",
    async ({ platform, from }, { onTestFinished }) => {
      const database = await startDatabase(platform, onTestFinished);
      const release = releaseOn(platform, folders.this, database.variables);

      // Both instances find the database empty.
      const slots = await Promise.all(
        [1, 2].map(async () => ({
          old: await startInstance({ ...release, folder: folders[from] }, onTestFinished),
          newPort: await freePort(),
        })),
      );
      for (const { old } of slots) {
        expect(old.program.stderr).toContain("engine=postgres store=postgres");
        expect(old.program.stderr).not.toContain("WARN");
      }

      const allPorts = slots.flatMap(({ old, newPort }) => [old.port, newPort]);
      const router = await emulatedRouter(platform)(allPorts, onTestFinished);
      const users = await Promise.all(
        Array.from({ length: USERS }, (_, i) => joinChatAndList(router.port, `user${i}`, onTestFinished)),
      );
      expect(await instancesOf(users)).toEqual(new Set(slots.map(({ old }) => old.port)));
      const writing = startWriting(users, onTestFinished);

      const added: Instance[] = [];
      for (const { old, newPort } of slots) {
        await writing.oneRound();
        added.push(await startInstance(release, onTestFinished, newPort));
        expect(await stopInstance(old, platform)).toEqual({ code: 0, signal: null });
      }
      const newPorts = slots.map(({ newPort }) => newPort);
      expect(await instancesOf(users)).toEqual(new Set(newPorts));

      await database.stop("fast");
      await untilEngineIs("lost", added);
      await writing.oneRound();
      await database.start();
      await untilEngineIs("back", added);
      await writing.oneRound();
      writing.stop();

      const { sent, replies } = writing;
      expect(new Set(await Promise.all(replies))).toEqual(new Set(["ok"]));

      for (const { received, items, people } of users) {
        await until(() => Math.min(received.length, items().length) >= sent.length, "the user has all texts");
        expect(received.toSorted()).toEqual(sent.toSorted());
        expect(items().toSorted()).toEqual(sent.toSorted());

        expect(received).toEqual(users[0]?.received);
        expect(items()).toEqual(users[0]?.items());
        await until(() => people.count === USERS, "the user sees all others");
      }
    },
  );
});
