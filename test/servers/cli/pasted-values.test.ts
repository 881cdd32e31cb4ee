/** Variables and arguments with stray whitespace give the clean result, or a message that names the cause. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { ask, freePort } from "../../support/http.js";
import { root } from "../../support/package/installed-package.js";
import { createDatabase } from "../../support/postgres/postgres.js";
import { runLoad, runSimurgh, simurgh } from "../../support/program.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

const chat = join(root, "examples/chat/dist/server.js");
const SECRET = "the secret of all nodes";

function storeFolder() {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

async function start(command: string, args: readonly string[], env: NodeJS.ProcessEnv) {
  const port = await freePort();
  const program = simurgh([command, chat, "--port", String(port), ...args], env);
  onTestFinished(async () => {
    program.child.kill(command === "node" ? "SIGKILL" : "SIGTERM");
    await program.ended;
  });

  await until(() => program.stdout.includes(" listens at "), "the node listens", 30_000);
  return { program, health: async () => JSON.parse((await ask(port, "/health")).body) };
}

it.skipIf(requireServer("pg_ctlcluster").missing)(
  "warns about a line break after the secret on PostgreSQL, where the node is ready in a cluster of its own",
  async () => {
    const database = await createDatabase(undefined, "");
    onTestFinished(() => database.end());
    const startWith = (secret: string) =>
      start("node", ["--engine", "postgres"], { DATABASE_URL: database.url, SIMURGH_SECRET: secret });

    const clean = await startWith(SECRET);
    const pasted = await startWith(`${SECRET}\n`);

    expect(clean.program.stderr).not.toContain("begins or ends");
    expect(pasted.program.stderr).toContain("SIMURGH_SECRET begins or ends with whitespace");
    // An application that passes the secret in code gets this one.
    expect(pasted.program.stderr).toContain("postgres secret begins or ends with white space");
    expect(pasted.program.stderr).not.toContain(SECRET);
    expect(await pasted.health()).toMatchObject({ ready: true, nodes: [] });
  },
);

it("erases no other room for a topic with a carriage return, and says that it found none", async () => {
  const env = { SIMURGH_STORE: "files", SIMURGH_STORE_FOLDER: storeFolder() };
  await runSimurgh(["rooms", "import", "-"], env, '{"topic":"notes:1","state":{}}');

  const { code, stdout, stderr } = await runSimurgh(["rooms", "erase", "notes:1\r"], env);

  expect(code).toBe(0);
  expect(stdout).toContain('found no open room "notes:1\\r"');
  expect(stdout).not.toContain("is erased");
  expect(stderr).toContain('an argument begins or ends with whitespace value="notes:1\\r"');
  expect((await runSimurgh(["rooms", "list"], env)).stdout).toContain("notes:1");
});

it.each(["PGSSLMODE", "PGPASSWORD", "SIMURGH_DASHBOARD_TOKEN"])(
  "names %s, but not its value",
  async (name) => {
    const { code, stderr } = await runSimurgh(["postgres"], { [name]: "hidden\n" });

    expect(code).toBe(0);
    expect(stderr).toContain(`${name} begins or ends with whitespace`);
    expect(stderr).not.toContain("hidden");
  },
);

it("links with peers that are listed one per line", async () => {
  const env = { SIMURGH_SECRET: SECRET };
  const peers: string[] = [];
  for (const name of ["a", "b"]) {
    const port = await freePort();
    await start("node", ["--name", name, "--mesh-port", String(port)], env);
    peers.push(`${name}@127.0.0.1:${port}`);
  }

  const { program, health } = await start("node", ["--peers", `${peers.join("\r\n")}\r\n`], env);

  await until(async () => (await health()).nodes.length === 2, "the node is linked to both");
  expect(program.stderr).not.toContain("begins or ends");
});

it("warns about API keys that are listed one per line", async () => {
  const keys = "first-key-of-20-bytes\nsecond-key-of-20-bytes";
  const { code, stderr } = await runSimurgh(["node", chat, "--port", "0"], { SIMURGH_API_KEYS: keys });

  expect(code).toBe(1);
  expect(stderr).toContain("SIMURGH_API_KEYS is read as one key, with its spaces and line breaks");
});

it("keeps the rooms of simurgh dev in files if SIMURGH_STORE is empty", async () => {
  const { program } = await start("dev", [], { SIMURGH_STORE: "", SIMURGH_STORE_FOLDER: storeFolder() });

  expect(program.stderr).toContain("store=files");
});

it("phoenix-load names a padded or empty file name before it starts", async () => {
  const padded = await runLoad(["scenario.json\r"]);
  expect(padded.stderr).toContain('the file name "scenario.json\\r" begins or ends with whitespace');

  const empty = await runLoad(["--json", ""]);
  expect(empty).toMatchObject({ code: 1, stderr: "phoenix-load: a file name is empty\n" });
});

it("phoenix-load says what's wrong with an empty --param", async () => {
  expect(await runLoad(["--param", ""])).toMatchObject({
    code: 2,
    stderr: expect.stringContaining("name=value"),
  });
});
