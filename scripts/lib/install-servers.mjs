import { existsSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { condaPackage } from "./conda-package.mjs";
import { cacheFolder, debianProgram } from "./debian-program.mjs";
import { npmPackage } from "./npm-package.mjs";
import { run } from "./run.mjs";
import { findProgram, missingServers, serverPackages } from "./servers.mjs";

const policyFile = "/usr/sbin/policy-rc.d";
const installLimitMs = 300_000;
const bunVersion = "1.4.5";

/** Whether packages can be installed: as root on Debian. */
function mayInstall() {
  if (process.getuid?.() !== 0 || !existsSync("/usr/bin/apt-get") || !existsSync("/etc/os-release"))
    return false;
  return /^ID="?debian"?$/m.test(readFileSync("/etc/os-release", "utf8"));
}

/** @param {readonly string[]} args */
function aptGet(args) {
  const env = { ...process.env, DEBIAN_FRONTEND: "noninteractive" };
  const options = ["-q", "-y", "--no-install-recommends", "-o", "DPkg::Lock::Timeout=120"];
  return run("apt-get", [...options, ...args], { env, limitMs: installLimitMs });
}

/**
 * Installs missing programs for the tests, if possible. Their services are not started.
 *
 * @returns {Promise<{ missing: string[], advice: string }>} the programs that are still missing, and the reason
 */
export async function installServers() {
  const wanted = missingServers();
  if (wanted.length === 0) return { missing: [], advice: "" };

  const packages = wanted.map((name) => serverPackages[/** @type {keyof typeof serverPackages} */ (name)]);
  if (!mayInstall()) {
    return { missing: wanted, advice: `to install on Debian: apt-get install ${packages.join(" ")}` };
  }

  console.log(`installing on this machine, with apt-get: ${packages.join(" ")}`);
  // While this file refuses, Debian does not start the services of new packages.
  const createsPolicy = !existsSync(policyFile);
  const removePolicy = () => rmSync(policyFile, { force: true });
  if (createsPolicy) {
    process.once("exit", removePolicy);
    writeFileSync(policyFile, "#!/bin/sh\nexit 101\n", { mode: 0o755 });
  }

  try {
    return await installPackages(packages);
  } finally {
    if (createsPolicy) {
      removePolicy();
      process.off("exit", removePolicy);
    }
  }
}

/**
 * Finds HAProxy 3.0 or newer, which answers differently from the versions before. Debian 12 has 2.6, so a newer one is
 * unpacked beside it.
 *
 * @returns {Promise<{ path: string } | { reason: string }>}
 */
export async function newHaproxy() {
  const path = findProgram("haproxy");
  const { output } = await run(path ?? "haproxy", ["-v"]);
  const [, major = 0] = /version (\d+)\./.exec(output) ?? [];
  return path !== undefined && Number(major) >= 3 ? { path } : debianProgram("trixie", "haproxy");
}

/**
 * Downloads Bun and links it into `node_modules/.bin`. It is no dependency, because it would add 52 MB to `npm start` and to each
 * installation from a git address.
 *
 * @returns {Promise<string | undefined>} why it is missing
 */
export async function installBun() {
  const link = join("node_modules", ".bin", "bun");
  if (existsSync(link)) return undefined;

  console.log(`downloading Bun ${bunVersion} from npm into ${cacheFolder}`);
  const architecture = process.arch === "arm64" ? "aarch64" : process.arch;
  const found = await npmPackage(`@oven/bun-${process.platform}-${architecture}`, bunVersion);
  if ("reason" in found) return found.reason;

  // A link whose target was deleted counts as missing.
  rmSync(link, { force: true });
  symlinkSync(join(found.path, "bin", "bun"), link);
  return undefined;
}

/** Programs that Debian lacks, or has in a version that is too old. */
const condaVersions = { traefik: "3.7", "docker-compose": "5.5" };

/**
 * Only a machine with micromamba is expected to get these programs.
 *
 * @param {keyof typeof condaVersions} name
 * @returns {Promise<{ path: string } | { reason: string } | undefined>} its folder. Undefined: it's in `PATH`, or micromamba isn't
 */
export async function installFromConda(name) {
  if (findProgram(name) !== undefined || findProgram("micromamba") === undefined) return undefined;
  return condaPackage(name, condaVersions[name]);
}

/** @param {readonly string[]} packages */
async function installPackages(packages) {
  const update = await aptGet(["update"]);
  let output = update.code === 0 ? "" : update.output;
  const together = await aptGet(["install", ...packages]);
  if (together.code !== 0) {
    // Installs each package separately, so that one missing package does not affect the others.
    for (const name of packages) {
      const alone = await aptGet(["install", name]);
      if (alone.code !== 0) output += alone.output;
    }
  }
  const missing = missingServers();
  return { missing, advice: missing.length === 0 ? "" : `apt-get failed:\n${output}` };
}
