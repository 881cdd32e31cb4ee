/** `deploy/rolling-deploy.sh` with real Compose and a mock engine. `npm run test:compose` runs it with containers. */

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { MockEngine } from "../../support/deployment/mock-engine.js";
import { startProgram } from "../../support/program.js";
import { requireCompose } from "../../support/servers.js";

const compose = requireCompose();

/** Builds nothing, and finds every node healthy. */
const fakeDocker = `#!/bin/sh
case "$*" in
  compose*" build node") ;;
  compose*) shift && exec "${compose.path}" "$@" ;;
  inspect*oneoff*) echo False ;;
  inspect*) echo true 0 ;;
esac
`;

const oldContainers = ["chat-haproxy-1", "chat-node-1", "chat-node-2", "chat-store-1"];

/** Starts the shipped project. Its nodes also mount a volume. */
async function startProject(nodes = 2) {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-compose-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "docker"), fakeDocker, { mode: 0o755 });
  writeFileSync(join(folder, "sleep"), "#!/bin/sh\n", { mode: 0o755 });

  const engine = new MockEngine();
  await engine.listen(join(folder, "engine"));

  const env = {
    PATH: folder + delimiter + process.env.PATH,
    DOCKER_HOST: `unix://${folder}/engine`,
    DOCKER_CONTEXT: "",
    DOCKER_CONFIG: folder,
    SIMURGH_SECRET: "secret",
    POSTGRES_PASSWORD: "password",
  };
  const options = ["--project-name", "chat", "--file", "deploy/docker-compose.yml"];
  function addFile(name: string, content: object): void {
    writeFileSync(join(folder, name), JSON.stringify(content));
    options.push("--file", join(folder, name));
  }

  addFile("own.json", { services: { node: { volumes: ["files:/files"] } }, volumes: { files: {} } });
  const up = startProgram(compose.path, [...options, "up", "--detach", "--scale", `node=${nodes}`], env);
  expect((await up.ended).code, up.stderr).toBe(0);
  engine.changes.length = 0;

  /** The user agrees to whatever Compose asks. */
  async function deploy(change: object, variables: NodeJS.ProcessEnv = {}) {
    addFile("change.json", { services: {}, ...change });
    const script = startProgram(
      "deploy/rolling-deploy.sh",
      options,
      { ...env, ...variables },
      undefined,
      "y\n".repeat(9),
    );
    return { code: (await script.ended).code, stderr: script.stderr };
  }
  return { engine, deploy };
}

describe.skipIf(compose.missing)("rolling-deploy.sh", () => {
  it.each([
    ["a network's setting", { networks: { nodes: { internal: false } } }, "Network chat_nodes"],
    ["a network's name", { networks: { nodes: { name: "other" } } }, "Network other"],
    ["a volume of the nodes", { volumes: { files: { labels: { new: "yes" } } } }, "chat_files"],
  ])("refuses a change of %s before it changes anything", async (_, change, cause) => {
    const { engine, deploy } = await startProject();

    const { code, stderr } = await deploy(change, { COMPOSE_PROGRESS: "quiet" });

    expect(engine.running()).toEqual(oldContainers);
    expect(engine.changes).toEqual([]);
    expect(code).toBe(1);
    expect(stderr).toContain(cause);
    expect(stderr).toContain("docker compose down");
  });

  it("deploys a change of the nodes and their configs, even if some have stopped", async () => {
    const { engine, deploy } = await startProject(4);
    for (const name of ["chat-node-3", "chat-node-4"]) engine.stop(name);
    const node = { environment: { RELEASE: "2" }, configs: ["settings"] };

    const { code, stderr } = await deploy({
      services: { node },
      configs: { settings: { file: "./docker-compose.yml" } },
    });

    expect(code, stderr).toBe(0);
    expect(engine.running()).toEqual([...oldContainers, "chat-node-3", "chat-node-4"].sort());
  });
});
