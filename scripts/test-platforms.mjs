/**
 * `npm run test:platforms`: deploys the project of `npm create simurgh` on emulated hosting platforms, and behind Traefik and Caddy.
 *
 * The instances listen on all addresses, so everything runs in a network namespace of its own. This needs Linux and root. Arguments go
 * to Vitest, such as `-t Heroku`.
 */
import { spawnSync } from "node:child_process";
import { delimiter } from "node:path";
import { fileURLToPath } from "node:url";
import { installFromConda } from "./lib/install-servers.mjs";
import { prepareFirst } from "./lib/prepare-first.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

prepareFirst();

const traefik = await installFromConda("traefik");
if (traefik !== undefined && "path" in traefik) process.env.PATH += delimiter + traefik.path;
else if (traefik !== undefined) console.error(traefik.reason);

// The addresses are those of test/platforms/platforms.ts.
const network = "ip link set lo up && ip address add 10.9.0.1/32 dev lo && ip address add fd09::1/128 dev lo";
const vitest = ["node_modules/.bin/vitest", "run", "--config", "test/platforms/vitest.config.ts"];
const command = ["--net", "sh", "-c", `${network} && exec "$@"`, "sh", ...vitest, ...process.argv.slice(2)];

const { status, error } = spawnSync("unshare", command, { stdio: "inherit" });
if (error !== undefined) console.error(`cannot create a network namespace: ${error.message}`);
process.exit(status ?? 1);
