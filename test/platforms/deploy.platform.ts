import { rmSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { findProgram } from "../../scripts/lib/servers.mjs";
import { durableRedis, startRedis } from "../support/brokers/brokers.js";
import { ask, freePort } from "../support/http.js";
import { createProject } from "../support/package/installed-package.js";
import { requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";
import { type OnTestFinished, startInstance, stopInstance } from "./instance.js";
import { ipv6Host, type Platform, platforms, strictestPlatforms } from "./platforms.js";
import { buildProject, releaseOn } from "./project.js";
import { caddy, emulatedRouter, type StartRouter, traefik } from "./routers.js";
import { joinChat, openSilent } from "./users.js";

const USERS = 30;

const home = createProject();
let folder = "";
beforeAll(async () => {
  folder = await buildProject(home);
});
afterAll(() => rmSync(home, { recursive: true }));

async function expectPage(port: number): Promise<void> {
  const page = await ask(port, "/");
  const script = /<script[^>]* src="([^"]+)"/.exec(page.body)?.[1] ?? "";

  expect((await ask(port, script)).headers["content-type"]).toContain("javascript");
}

/** Runs two instances, and replaces them by two others while users chat. */
async function deploy(platform: Platform, startRouter: StartRouter, onTestFinished: OnTestFinished) {
  const redisConfig = [...durableRedis, "--bind", "127.0.0.1", ipv6Host, "--protected-mode", "no"];
  const redis = await startRedis(requireServer("redis-server"), redisConfig);
  onTestFinished(() => redis.end());
  const redisHost = platform.hasOnlyIPv6 ? `[${ipv6Host}]` : "127.0.0.1";
  const release = releaseOn(platform, folder, {
    SIMURGH_ENGINE: "redis",
    SIMURGH_STORE: "redis",
    REDIS_URL: `redis://${redisHost}:${redis.port}`,
  });

  const oldPorts = [await freePort(), await freePort()];
  const newPorts = [await freePort(), await freePort()];
  const startAll = (ports: readonly number[]) =>
    Promise.all(ports.map((port) => startInstance(release, onTestFinished, port)));
  const old = await startAll(oldPorts);
  const router = await startRouter([...oldPorts, ...newPorts], onTestFinished);
  const { port } = router;
  for (const { program } of old) {
    expect(program.stderr).toMatch(new RegExp(`engine=redis store=redis memoryMb=${platform.memoryMb}`));
    expect(program.stderr).not.toContain("WARN");
  }
  await expectPage(port);

  const silent = await openSilent(port);
  const silentSinceMs = performance.now();
  const writer = await joinChat(port, "writer", onTestFinished);
  const readers = await Promise.all(
    Array.from({ length: USERS }, (_, i) => joinChat(port, `user${i}`, onTestFinished)),
  );

  const idleMs = platform.idleTimeoutMs === undefined ? 0 : platform.idleTimeoutMs + 2_000;
  await until(() => performance.now() - silentSinceMs > idleMs, "the idle timeout has passed", 2 * idleMs);
  if (idleMs > 0) expect(silent.closeCode).toBeUndefined();

  const sent: string[] = [];
  const replies: Promise<unknown>[] = [];
  const writing = setInterval(() => {
    const body = `message ${sent.length}`;
    sent.push(body);
    replies.push(writer.say(body).then(() => "ok", String));
  }, 200);
  onTestFinished(() => clearInterval(writing));

  if (platform.requestTimeoutMs !== undefined) {
    await until(() => silent.closeCode, "the request timeout has passed");
  }

  await startAll(newPorts);
  router.beforeStop?.(oldPorts);
  const ends = await Promise.all(old.map((instance) => stopInstance(instance, platform)));
  clearInterval(writing);

  expect(ends).toEqual(old.map(() => ({ code: 0, signal: null })));
  const isClosedByRouter = platform.deregistersFirst || platform.requestTimeoutMs !== undefined;
  const closeCode = await until(() => silent.closeCode, "the silent connection is closed");
  expect(closeCode).toBe(isClosedByRouter ? 1006 : 1012);
  expect(new Set(await Promise.all(replies))).toEqual(new Set(["ok"]));

  for (const { received, people } of readers) {
    await until(() => received.length >= sent.length, "the user has all messages");
    expect(received).toEqual(sent);
    await until(() => people.count === USERS + 1, "the user sees all others");
  }
}

describe("a deploy of two instances with Redis loses no message", () => {
  test.concurrent.for(platforms)("on $name", (platform, { onTestFinished }) =>
    deploy(platform, emulatedRouter(platform), onTestFinished),
  );

  const docker: Platform = {
    name: "Docker",
    variable: "container",
    start: "Dockerfile",
    signal: "SIGTERM",
    killAfterMs: 10_000,
    memoryMb: 512,
  };

  test.concurrent.for([
    ["caddy", caddy],
    ["traefik", traefik],
  ] as const)("behind %s", ([program, router], { onTestFinished, skip }) => {
    if (findProgram(program) === undefined && process.env.CI !== "true") skip(`${program} is not in PATH`);
    return deploy(docker, router, onTestFinished);
  });
});

describe("a single instance without an engine serves its users, and ends before it is killed", () => {
  test.for(strictestPlatforms)("on $name", async (platform, { onTestFinished }) => {
    const release = releaseOn(platform, folder, { SIMURGH_STORE: "memory" });
    const instance = await startInstance(release, onTestFinished);
    const { port } = await emulatedRouter(platform)([instance.port], onTestFinished);
    await expectPage(port);

    const silent = await openSilent(port);
    const users = await Promise.all(
      Array.from({ length: 150 }, (_, i) => joinChat(port, `user${i}`, onTestFinished)),
    );

    await users[0]?.say("hello");
    await until(
      () => users.every(({ received }) => received.includes("hello")),
      "all users have the message",
    );

    expect(await stopInstance(instance, platform)).toEqual({ code: 0, signal: null });
    expect(await until(() => silent.closeCode, "the silent connection is closed")).toBe(1012);
  });
});
