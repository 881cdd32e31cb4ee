import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { findChromium, findProgram, serverPackages } from "../../scripts/lib/servers.mjs";
import { whyNoContainers } from "./deployment/container.js";
import { whyNoNetwork } from "./hosts/host-network.js";
import { isRoot, postgresUser } from "./postgres/postgres-user.js";
import { noteSkip } from "./skips.js";

/** A program that some tests need in addition to Node. */
export type ServerName = keyof typeof serverPackages;

export interface Server {
  /** The full path, or only the name if the program is missing. */
  readonly path: string;
  /** For `describe.skipIf(server.missing)`. */
  readonly missing: boolean;
}

/**
 * Finds a program. The report of the run lists a missing program, and its suites must be skipped. With `CI=true`,
 * `npm run test:all` fails if it cannot install a program.
 *
 * ```ts
 * const haproxy = requireServer("haproxy");
 * describe.skipIf(haproxy.missing)("…", () => { spawn(haproxy.path, …) });
 * ```
 */
export function requireServer(name: ServerName): Server {
  const path = findProgram(name);
  if (path === undefined)
    return skipped(name, `${name} is not installed (Debian package ${serverPackages[name]})`);

  const lacksUser = name === "pg_ctlcluster" && isRoot && postgresUser === undefined;
  return lacksUser
    ? skipped(name, "PostgreSQL refuses to run as root, and there is no user postgres")
    : { path, missing: false };
}

/** Like `requireServer`, for either build of Chromium. */
export function requireChromium(): Server {
  const path = findChromium();
  return path === undefined ? requireServer("chromium-headless-shell") : { path, missing: false };
}

/**
 * Whether tests can create network namespaces with links and packet filters. This requires root and a suitable system.
 * Otherwise the suites are skipped, also with `CI=true`.
 */
export async function requireHosts(): Promise<Server> {
  const [ip, filter] = [requireServer("ip"), requireServer("iptables")];
  if (ip.missing || filter.missing) return { ...ip, missing: true };
  const reason = await whyNoNetwork();
  return reason === undefined ? ip : skipped("ip", `network namespaces are not available: ${reason}`);
}

/** Whether tests can start processes in an isolated network namespace. Requires root. */
export function requireNamespace(): Server {
  const ip = requireServer("ip");
  const { status } = spawnSync("unshare", ["--net", ip.path, "link"], { stdio: "ignore" });
  return ip.missing || status === 0 ? ip : skipped("ip", "network namespaces are not available");
}

/** Whether tests can mount a file system that only one process sees. Requires root. */
export function requireMounts(): { readonly missing: boolean } {
  const missing = spawnSync("unshare", ["--mount", "mount", "-t", "tmpfs", "tmpfs", "/mnt"]).status !== 0;
  if (missing) noteSkip("mount namespaces are not available");
  return { missing };
}

/** Whether tests can start processes in containers. Otherwise the suites are skipped, also with `CI=true`. */
export async function requireContainers(): Promise<{ readonly missing: boolean }> {
  const reason = await whyNoContainers();
  if (reason !== undefined) noteSkip(`containers are not available: ${reason}`);
  return { missing: reason !== undefined };
}

/**
 * Finds kubectl. Its suites are skipped if it is missing, also with `CI=true`, because Debian has no recent package.
 */
export function requireKubectl(): { readonly path: string; readonly missing: boolean } {
  const folders = (process.env.PATH ?? "").split(":").filter((folder) => folder !== "");
  const path = folders.map((folder) => `${folder}/kubectl`).find((one) => existsSync(one));
  if (path === undefined) noteSkip("kubectl is not installed, so the manifests are not tested");
  return { path: path ?? "kubectl", missing: path === undefined };
}

export type ProxyProgram = "nginx" | "caddy" | "haproxy" | "traefik";

/** Like `requireServer`. Debian has no package of Traefik, so without micromamba its tests are skipped, also with `CI=true`. */
export function requireProxy(name: ProxyProgram): Server {
  return name === "traefik" ? requireFromConda(name) : requireServer(name);
}

/** Finds Compose as a program of its own, which needs no `docker`. */
export function requireCompose(): Server {
  return requireFromConda("docker-compose");
}

function requireFromConda(name: string): Server {
  const path = findProgram(name);
  if (path === undefined)
    noteSkip(`${name} is not installed: npm run test:all installs it if micromamba is in PATH`);
  return { path: path ?? name, missing: path === undefined };
}

/** Finds Bun, which `npm run test:all` installs. Without it, its suites are skipped. */
export function requireBun(): { readonly path: string; readonly missing: boolean } {
  const path = fileURLToPath(new URL("../../node_modules/.bin/bun", import.meta.url));
  const missing = spawnSync(path, ["--version"]).status !== 0;
  if (missing) noteSkip("bun is not installed: npm run test:all installs it");
  return { path, missing };
}

/** For tests of a package that `test/package.json` does not have, because it is large. */
export function skipWithout(name: string, isInstalled: boolean): boolean {
  if (!isInstalled) noteSkip(`the package ${name} is not installed`);
  return !isInstalled;
}

function skipped(name: ServerName, reason: string): Server {
  noteSkip(reason);
  return { path: name, missing: true };
}
