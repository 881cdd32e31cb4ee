/**
 * `npm run test:kubernetes`: applies the manifests of `deploy/kubernetes/base` to a real control plane, with processes as pods.
 *
 * Everything runs in namespaces of its own, so no other cluster can be reached, and no process outlives the run. This needs Linux and
 * root. Arguments go to Vitest, such as `-t rollout`.
 */
import { spawnSync } from "node:child_process";
import { delimiter, join } from "node:path";
import { fileURLToPath } from "node:url";
import { cacheFolder } from "./lib/debian-program.mjs";
import { prepareFirst } from "./lib/prepare-first.mjs";
import { findProgram } from "./lib/servers.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

const toolsFolder = join(cacheFolder, "kubernetes");
process.env.PATH = [join(toolsFolder, "bin"), process.env.PATH].join(delimiter);

const needs = [
  {
    programs: ["etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubectl"],
    fix: `micromamba create -y -p ${toolsFolder} -c conda-forge kubernetes-server kubernetes-client etcd`,
  },
  { programs: ["ip", "pg_ctlcluster"], fix: "apt-get install iproute2 postgresql" },
];

for (const { programs, fix } of needs) {
  const missing = programs.filter((name) => findProgram(name) === undefined);
  if (missing.length === 0) continue;

  console.error(`missing: ${missing.join(", ")}\nto install: ${fix}`);
  process.exit(1);
}

prepareFirst();

const namespaces = ["--net", "--mount", "--pid", "--kill-child", "--mount-proc"];
// HostNetwork removes the namespaces of processes that it cannot see, so it must not see those of other tests.
const setUp = "ip link set lo up && mkdir -p /run/netns && mount -t tmpfs tmpfs /run/netns";
const vitest = ["node_modules/.bin/vitest", "run", "--config", "test/kubernetes/vitest.config.ts"];
const command = [
  ...namespaces,
  "sh",
  "-c",
  `${setUp} && exec "$@"`,
  "sh",
  ...vitest,
  ...process.argv.slice(2),
];

const { status, error } = spawnSync("unshare", command, { stdio: "inherit" });
if (error !== undefined) console.error(`cannot create the namespaces: ${error.message}`);
process.exit(status ?? 1);
