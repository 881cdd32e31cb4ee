/** In production, whatever needs a store fails unless somebody has named one. */

import { mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import {
  channel,
  createEndpoint,
  type Endpoint,
  type EndpointOptions,
  fileStore,
  memoryStore,
  socket,
} from "../../src/index.js";
import { connect } from "../../src/testing/index.js";
import { MemoryLogger } from "../support/channels/node.js";
import { FakeCluster } from "../support/engines/fake-cluster.js";
import { FakeClock } from "../support/fake-clock.js";
import { ask } from "../support/http.js";
import { until } from "../support/wait.js";

const folder = mkdtempSync(join(tmpdir(), "simurgh-unnamed-"));
afterAll(() => rmSync(folder, { recursive: true }));
afterEach(() => void vi.unstubAllEnvs());

type Env = Record<string, string>;
type Options = Partial<EndpointOptions>;

const production = { NODE_ENV: "production" };
const database = () => ({ ...memoryStore(), name: "postgres" });
const game = channel()
  .state(() => ({}))
  .join();

function create(env: Env, options: Options = {}) {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);

  const endpoint = createEndpoint({
    sockets: { "/socket": socket().channel("game:*", game) },
    logger: false,
    ...options,
  });
  onTestFinished(() => endpoint.stop());
  return endpoint as Endpoint;
}

const starts: Record<string, (endpoint: Endpoint) => Promise<unknown>> = {
  listen: (endpoint) => endpoint.listen({ host: "127.0.0.1", port: 0 }),
  attach: (endpoint) => endpoint.attach(createServer()),
  start: (endpoint) => Object(endpoint).start(),
};

const platforms = [
  "FLY_MACHINE_ID",
  "RAILWAY_REPLICA_ID",
  "RENDER",
  "DYNO",
  "K_SERVICE",
  "ECS_CONTAINER_METADATA_URI_V4",
];
const noRooms = { sockets: { "/socket": socket() } };
const engine = () => ({ pubsub: new FakeCluster(new FakeClock(), { latencyMs: 0 }).createAdapter() });

describe.each(Object.entries(starts))("%s", (_name, start) => {
  it.each<[Env, string, () => Options]>([
    [production, "no store is named", () => ({})],
    ...platforms.map((name): [Env, string, () => Options] => [
      { [name]: "1" },
      "no store is named",
      () => ({}),
    ]),
    [
      production,
      `use fileStore({ folder: "${process.cwd()}/.simurgh/store" })`,
      () => ({ store: fileStore() }),
    ],
    [{ RENDER: "1" }, "Render discards", () => ({ store: fileStore({ folder: "not/yet/there" }) })],
    [
      { ...production, KUBERNETES_SERVICE_HOST: "a" },
      "Kubernetes discards",
      () => ({ store: fileStore({ folder: "a" }) }),
    ],
    [{ SIMURGH_STORE: "postgres" }, "SIMURGH_STORE asks for postgres", () => ({})],
    [{ SIMURGH_STORE: "files" }, "SIMURGH_STORE asks for files", () => noRooms],
    [{ SIMURGH_STORE: "postgres://ada:secret@db" }, "SIMURGH_STORE asks for an unknown value", () => ({})],
    [{ SIMURGH_ENGINE: "redis" }, "SIMURGH_ENGINE asks for redis", () => ({ store: database() })],
    [
      { ...production, SIMURGH_STORE: "postgres" },
      "the code has the store memory",
      () => ({ store: memoryStore() }),
    ],
    [
      { ...production, SIMURGH_STORE: "redis" },
      "the code has the store files",
      () => ({ store: fileStore({ folder }) }),
    ],
  ])("with %j is refused: %s", async (env, refusal, options) => {
    await expect(start(create(env, options()))).rejects.toThrow(refusal);
  });

  it.each<[string, Env, () => Options]>([
    ["no production", {}, () => ({})],
    ["no rooms", production, () => noRooms],
    ["memory in the code", production, () => ({ store: memoryStore() })],
    ["memory in the variable", { ...production, SIMURGH_STORE: " Memory" }, () => ({})],
    [
      "a named folder",
      { ...production, KUBERNETES_SERVICE_HOST: "" },
      () => ({ store: fileStore({ folder }) }),
    ],
    ["a database in the code", { ...production, SIMURGH_STORE: "redis" }, () => ({ store: database() })],
    ["an engine in the code", { SIMURGH_ENGINE: "redis" }, engine],
    [
      "memory against the variable in development",
      { SIMURGH_STORE: "postgres" },
      () => ({ store: memoryStore() }),
    ],
  ])("works with %s", async (_what, env, options) => {
    const endpoint = create(env, options());
    await start(endpoint);
    expect(endpoint.ready).toBe(true);
  });
});

it("the refusal comes before any port opens", async () => {
  const taken = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void taken.close());
  await until(() => taken.listening, "the port is taken");
  const { port } = Object(taken.address());

  const listening = create(production).listen({ host: "127.0.0.1", port, healthPort: port });
  await expect(listening).rejects.toThrow("no store is named");
});

it("simurgh/testing is never production, and ignores both variables", async () => {
  const endpoint = create({ ...production, SIMURGH_STORE: "postgres", SIMURGH_ENGINE: "postgres" });

  await (await connect(endpoint)).channel("game:1").join();
  await expect(endpoint.revokeAndWait({ tokenId: "lost" })).resolves.toBeUndefined();
});

it.each<[string, Env, Options, boolean]>([
  ["no store", production, {}, true],
  ["no production", {}, {}, false],
  ["a named store", production, { store: memoryStore() }, false],
])(
  "a revocation with %s takes effect, and tells if a restart would undo it",
  async (_what, env, options, fails) => {
    const [key, logger, reported] = ["k".repeat(32), new MemoryLogger(), [] as unknown[]];
    const token = { tokenId: "lost", subject: "ada", issuedAtS: Date.now() / 1_000, claims: {} };
    const api = { keys: [key], authorize: () => ({ token, actions: ["nodes" as const], topics: [] }) };
    const onError = (error: unknown) => reported.push(Object(error).code);
    const endpoint = create(env, { ...noRooms, api, logger, onError, ...options });
    const { port } = await endpoint.listen({ host: "127.0.0.1", port: 0 });
    const request = async (path: string, bearer: string, body?: string) => {
      const headers = { authorization: `Bearer ${bearer}` };
      return (await ask(port, `/api/${path}`, { headers, ...(body && { method: "POST", body }) })).status;
    };

    endpoint.revoke({ tokenId: "lost" });
    expect(await request("nodes", "a token")).toBe(401);
    expect(reported).toEqual(fails ? ["store_unusable"] : []);
    expect(logger.at("error")).toEqual(fails ? ["a revocation has no store"] : []);

    const code = await endpoint.revokeAndWait({ tokenId: "a" }).catch((error) => error.code);
    expect(code).toBe(fails ? "store_unusable" : undefined);
    expect(await request("revoke?wait=true", key, '{"tokenId":"b"}')).toBe(fails ? 409 : 200);
    expect(await request("revoke", key, '{"tokenId":"c"}')).toBe(202);
  },
);
