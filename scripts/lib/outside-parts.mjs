import {
  chmodSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { condaPackage } from "./conda-package.mjs";
import { cacheFolder, debianProgram } from "./debian-program.mjs";
import { basicLayers, foldersOf } from "./layers.mjs";
import { npmPackage } from "./npm-package.mjs";
import { run } from "./run.mjs";

/**
 * A version of an outside part, ready for use.
 *
 * @typedef {object} Found
 * @property {string} version
 * @property {NodeJS.ProcessEnv} [env] variables with which the tests use it
 * @property {string} [node] the Node.js that runs the tests
 * @property {readonly string[]} [folders] more tests for this version
 */

/**
 * An outside part whose versions are tested.
 *
 * @typedef {object} Part
 * @property {string} name its name in the documentation
 * @property {readonly string[]} tests
 * @property {readonly (readonly [string, () => Promise<Found | { reason: string }>])[]} versions the beginning of each version, and
 * how to get it
 */

/** Debian 12, Debian 13, and the release after them. */
const [debian12, debian13, next] = ["bookworm", "trixie", "sid"];

/** @param {string} path a program */
async function versionOf(path) {
  const { output } = await run(path, ["--version"]);
  const [version = "unknown"] = /\d+(\.\d+)+/.exec(output) ?? [];
  return version;
}

/**
 * A program of a Debian release, which the tests find in PATH.
 *
 * @param {string} suite
 * @param {string} name
 * @param {string} [alias] the name that the tests look for
 * @param {string} [packageName]
 */
function program(suite, name, alias = name, packageName = name) {
  return async () => {
    const found = await debianProgram(suite, name, packageName);
    if ("reason" in found) return found;
    const folder = alias === name ? dirname(found.path) : join(cacheFolder, `${suite}-${packageName}`, "as");
    if (!existsSync(join(folder, alias))) {
      mkdirSync(folder, { recursive: true });
      symlinkSync(found.path, join(folder, alias));
    }
    return { version: await versionOf(found.path), env: { PATH: `${folder}:${process.env.PATH}` } };
  };
}

/**
 * @param {string} wanted
 * @param {readonly string[]} [folders]
 */
function node(wanted, folders) {
  return async () => {
    const found = await condaPackage("nodejs", wanted);
    if ("reason" in found) return found;

    const path = join(found.path, "node");
    // Programs that the tests start by name use the same release.
    const env = { PATH: `${found.path}:${process.env.PATH}` };
    return { version: await versionOf(path), node: path, env, folders };
  };
}

/** @param {string} wanted */
function postgres(wanted) {
  return async () => {
    // Under root, the server runs as the user postgres, who cannot read the cache in root's home.
    const parent = mkdtempSync(join(tmpdir(), "simurgh-versions-"));
    process.on("exit", () => rmSync(parent, { recursive: true, force: true }));
    chmodSync(parent, 0o755);

    const found = await condaPackage("postgresql", wanted, parent);
    if ("reason" in found) return found;
    return {
      version: await versionOf(join(found.path, "postgres")),
      env: { SIMURGH_POSTGRES_BIN: found.path },
    };
  };
}

/**
 * @param {string} wanted
 * @param {string} [alias] the name by which the tests import it
 */
function phoenix(wanted, alias = "phoenix") {
  return async () => {
    const found = await npmPackage("phoenix", wanted);
    if ("reason" in found) return found;
    const { version, exports, main } = JSON.parse(readFileSync(join(found.path, "package.json"), "utf8"));
    return {
      version,
      env: { SIMURGH_TEST_PACKAGES: JSON.stringify({ [alias]: join(found.path, exports?.import ?? main) }) },
    };
  };
}

const redisTests = [
  "servers/engines/contract-pubsub",
  "servers/engines/redis-setups",
  "servers/history/history-redis",
  "servers/stores/store-connections",
  "servers/stores/store-faults",
  "servers/stores/store-history",
  "servers/stores/store-redis",
];

/** The tests that ask for PostgreSQL, or import a helper that starts it. */
function postgresTests() {
  const folder = new URL("../../test/servers/", import.meta.url);
  const usesPostgres =
    /pg_ctlcluster|support\/\w+\/(postgres|postgres-broker|store-servers|lasting-stores)\.js/;
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => file.endsWith(".test.ts"))
    .filter((file) => usesPostgres.test(readFileSync(new URL(file, folder), "utf8")))
    .map((file) => `servers/${file.replace(".test.ts", "")}`);
}

/** @type {Readonly<Record<string, Part>>} */
export const parts = {
  haproxy: {
    name: "HAProxy",
    tests: [
      "servers/balancers/haproxy-config",
      "servers/balancers/balancer-haproxy",
      "servers/balancers/elastic-haproxy",
      "servers/balancers/production-config",
      "servers/balancers/proxy-operations",
    ],
    versions: [
      ["2.6", program(debian12, "haproxy")],
      ["3.0", program(debian13, "haproxy")],
      ["3.2", program(next, "haproxy")],
    ],
  },
  redis: {
    name: "Redis",
    tests: redisTests,
    versions: [
      ["7", program(debian12, "redis-server")],
      ["8", program(debian13, "redis-server")],
    ],
  },
  valkey: {
    name: "Valkey",
    tests: redisTests,
    versions: [["8", program(debian13, "valkey-server", "redis-server")]],
  },
  nats: {
    name: "nats-server",
    tests: [
      "servers/engines/contract-pubsub",
      "servers/engines/nats-setups",
      "servers/stores/store-connections",
      "servers/stores/store-distance",
      "servers/stores/store-faults",
      "servers/stores/store-history",
      "servers/stores/store-lists",
      "servers/stores/store-nats",
      "servers/stores/store-nats-setups",
      "servers/stores/store-nats-writers",
    ],
    versions: [
      ["2.9", program(debian12, "nats-server")],
      ["2.10", program(debian13, "nats-server")],
      ["2.15", program(next, "nats-server")],
    ],
  },
  postgres: {
    name: "PostgreSQL",
    tests: postgresTests(),
    // `npm run test:all` covers 15, the version of Debian 12.
    versions: [
      ["12", postgres("12")],
      ["18", postgres("18")],
    ],
  },
  node: {
    name: "Node.js",
    tests: [
      "transports/both-readers",
      "transports/handshake",
      "transports/http-listener",
      "transports/longpoll-post",
      "transports/tcp-handles",
      "servers/cli/dev-imports",
      "servers/cli/late-listen",
      "servers/cluster/mesh-tls",
      "servers/limits/descriptor-churn",
      "servers/manual/recipe-commands",
      "servers/cli/typescript-apps",
      "servers/cli/up-embedded",
      "servers/runtimes/large-objects",
      "servers/runtimes/young-generation",
    ],
    versions: [
      ["20", node("20")],
      ["22", node("22")],
      ["24", node("24")],
      // The current release runs all tests that need no other programs.
      ["26", node("26", [...foldersOf(basicLayers).map((folder) => `test/${folder}/`), "test/load/"])],
    ],
  },
  phoenix: {
    name: "phoenix.js",
    tests: ["servers/clients/clients", "servers/clients/clients-more"],
    versions: [
      ["1.6.0", phoenix("1.6.0", "phoenix16")],
      ["1.8", phoenix("latest")],
    ],
  },
};
