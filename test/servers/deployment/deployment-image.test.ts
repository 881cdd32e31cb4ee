import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { stopMsMax } from "../../../src/cli/node/lifecycle.js";
import { drainDefaults } from "../../../src/options/option-groups.js";
import { type Container, startContainer, statusOf } from "../../support/deployment/container.js";
import { buildImage, type Image } from "../../support/deployment/image.js";
import { ask, freePort, openSocket } from "../../support/http.js";
import { requireContainers } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const containers = await requireContainers();
const root = fileURLToPath(new URL("../../..", import.meta.url));

/** Whether to run the `npm ci` of the Dockerfile, which needs a registry. Default: link the installed packages. */
const install = process.env.SIMURGH_IMAGE_INSTALL === "1";

/** The chat with a drain that waits for SIGUSR2, because a health check can take longer than a normal drain. */
const chatWithLongDrain = `import chat from "./server.js";
const released = new Promise((resolve) => process.once("SIGUSR2", resolve));
export default (node) => {
  const endpoint = chat(node);
  const drain = endpoint.drain.bind(endpoint);
  endpoint.drain = () => Promise.all([drain(), released]);
  return endpoint;
};
`;

describe.skipIf(containers.missing)("the image of the Dockerfile", () => {
  let folder = "";
  let image: Image;
  const started: Container[] = [];
  const start = async (...given: Parameters<typeof startContainer>) => {
    const container = await startContainer(...given);
    started.push(container);
    return container;
  };

  beforeAll(async () => {
    // In the repository, because the links to packages need the same file system.
    mkdirSync(`${root}.simurgh`, { recursive: true });
    folder = mkdtempSync(`${root}.simurgh/image-`);
    image = await buildImage(folder, install);
  }, 600_000);

  afterAll(async () => {
    for (const container of started) await container.kill();
    if (folder !== "") rmSync(folder, { recursive: true, force: true });
  });

  test("contains all dependencies of the application, and no build tools, tests or documentation", () => {
    const isInImage = (path: string) => existsSync(join(image.folder, "app", path));
    const { dependencies, devDependencies } = JSON.parse(readFileSync(`${root}package.json`, "utf8"));
    const chat = JSON.parse(readFileSync(`${root}examples/chat/package.json`, "utf8"));
    const needed = Object.keys({ ...dependencies, ...chat.dependencies });
    const missing = needed.filter((name) => !isInImage(`node_modules/${name}/package.json`));
    expect(missing).toEqual([]);
    const unneeded = Object.keys(devDependencies).filter(
      (name) => !needed.includes(name) && isInImage(`node_modules/${name}`),
    );
    expect(unneeded).toEqual([]);
    for (const path of [
      "dist/cli/main.js",
      "examples/chat/dist/server.js",
      "examples/chat/dist/web/index.html",
    ]) {
      expect(isInImage(path), path).toBe(true);
    }
    for (const path of [".git", "test", "docs", "deploy", "bench"]) expect(isInImage(path), path).toBe(false);
  });

  test("runs a healthy node as process 1 without write access, which drains after SIGTERM", async () => {
    const port = await freePort();
    writeFileSync(join(image.folder, "app/examples/chat/dist/held.js"), chatWithLongDrain);
    const command = image.command.map((word) => (word === "./dist/server.js" ? "./dist/held.js" : word));
    const node = await start(image, { PORT: `${port}`, HEALTH_PORT: `${await freePort()}` }, command);
    await node.program.line("n1@");
    expect(readFileSync(`/proc/${node.pid}/cmdline`, "utf8").split("\0")[0]).toBe("node");
    expect(statusOf(node.pid, "NSpid").split(/\s+/).at(-1)).toBe("1");
    expect(statusOf(node.pid, "Uid").split(/\s+/)).toEqual(["1000", "1000", "1000", "1000"]);
    expect(statusOf(node.pid, "CapEff")).toMatch(/^0+$/);
    expect(statusOf(node.pid, "NoNewPrivs")).toBe("1");
    for (const path of [`${image.workdir}/x`, "/tmp/x", "/var/tmp/x"]) {
      const script = `require("fs").writeFileSync(${JSON.stringify(path)}, "")`;
      expect((await node.exec(["node", "-e", script])).output).toContain("EROFS");
    }
    expect(await node.exec(image.health)).toMatchObject({ code: 0 });
    expect((await ask(port)).body).toContain("<!doctype html>");

    const socket = await openSocket(port, "/socket/websocket?vsn=2.0.0");
    const closed = once(socket, "close");
    const { noticeMs, timeoutMs } = drainDefaults;
    const from = performance.now();
    process.kill(node.pid, "SIGTERM");
    await until(async () => (await ask(port, "/ready")).status === 503, "the node is draining");
    expect(await node.exec(image.health)).toMatchObject({ code: 0 });
    process.kill(node.pid, "SIGUSR2");
    expect((await closed)[0]).toBe(1012);
    expect(await node.program.ended).toEqual({ code: 0, signal: null });
    expect(performance.now() - from).toBeLessThan(noticeMs + timeoutMs + stopMsMax);
  });

  test("has a health check that fails if it gets no response", async () => {
    const [port, health, other] = [await freePort(), await freePort(), await freePort()];
    const node = await start({ ...image, env: { ...image.env, HEALTH_PORT: `${other}` } }, {}, [
      "./dist/server.js",
      `--port=${port}`,
      `--health-port=${health}`,
    ]);
    await node.program.line("n1@");
    expect(await node.exec(image.health)).toMatchObject({ code: 1 });
  });
});
