/**
 * Installs the packages of the lockfile and builds, if needed. Prints nothing if everything is up to date.
 * - `--packages-only`: does not build.
 * - `--build-only`: does not install.
 * - `--demo`: only what `npm start` needs.
 * - `--tools`: installs only the packages of `npm test`, and does not build.
 * - `--package`: only what this package and `npm run create` need. npm, pnpm and Yarn call this when they pack the package,
 *   also to install it from a git address.
 */
import { existsSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { basename, dirname, isAbsolute, join } from "node:path";
import { fileURLToPath } from "node:url";
import {
  hasTools,
  hasWorkspaces,
  isBuilt,
  isInstalled,
  ownLink,
  scopeOf,
  toolsFolder,
} from "./lib/freshness.mjs";
import { exclusively } from "./lib/lock.mjs";
import { run } from "./lib/run.mjs";

process.chdir(fileURLToPath(new URL("..", import.meta.url)));

const hasFlag = (/** @type {string} */ name) => process.argv.includes(name);
const { engines } = JSON.parse(readFileSync("package.json", "utf8"));
const scope = scopeOf(process.argv);
const purpose = hasFlag("--tools") ? "tools" : scope;
const isPrepareHook = process.env.npm_lifecycle_event === "prepare";

/**
 * npm runs the hook `prepare` when it packs this folder, but also after each installation in it, once for each workspace that
 * depends on this package. Only when it packs is `npm_package_resolved` the absolute path of the folder.
 */
function isAfterInstallation() {
  const { npm_command: command, npm_package_resolved: source = "" } = process.env;
  const isNpm = command !== undefined;
  return isPrepareHook && isNpm && !isAbsolute(source);
}

function checkNodeVersion() {
  const oldest = engines.node.replace(">=", "");
  if (process.versions.node.localeCompare(oldest, "en", { numeric: true }) >= 0) return;

  process.stderr.write(`Simurgh needs Node ${oldest} or newer; this is Node ${process.versions.node}\n`);
  process.exit(1);
}

/** Prefers npm's script, because the command needs a shell on Windows. Falls back to the npm in PATH. */
function npm() {
  const besideNode = join(dirname(process.execPath), "node_modules", "npm", "bin", "npm-cli.js");
  const script = [process.env.npm_execpath ?? "", besideNode].find(
    (path) => basename(path) === "npm-cli.js" && existsSync(path),
  );
  return script === undefined ? ["npm"] : [process.execPath, script];
}

/**
 * @param {string} activity
 * @param {readonly string[]} command
 */
async function step(activity, [command = "", ...args]) {
  process.stderr.write(`${activity} …\n`);
  const { code, output } = await run(command, args);
  if (code === 0) return;

  process.stderr.write(`${output}\n${activity} failed\n`);
  process.exit(1);
}

/** @param {string[]} args of npm */
const installWith = (...args) => step("installing packages", [...npm(), ...args, "--include=dev"]);

/** Selects the workspace of the tools by its name. Its path would also select the workspaces below it. */
function withTools() {
  const { name } = JSON.parse(readFileSync(`${toolsFolder}/package.json`, "utf8"));
  return [`--workspace=${name}`, "--include-workspace-root"];
}

/** Installs what the purpose needs, and keeps the workspaces that are installed. */
async function install() {
  if (hasWorkspaces()) return installWith("ci");

  // `npm ci` would first delete the packages of the demo, which may be running.
  const command = isInstalled("demo") ? ["install", "--no-save"] : ["ci"];
  if (purpose === "all") return installWith(...command);

  // With `--workspace examples/chat`, npm would follow the chat's link to this package, and from there install every workspace. So
  // the root of the repository has the chat's dependencies too, and the link is made here.
  await installWith(
    ...command,
    ...(purpose === "tools" || hasTools() ? withTools() : ["--workspaces=false"]),
  );
  if (!existsSync(ownLink)) linkPackage();
}

/** On Windows, only a junction needs no administrator. It has an absolute path, so it is broken after the clone has moved. */
function linkPackage() {
  try {
    rmSync(ownLink, { force: true });
    symlinkSync("..", ownLink, "junction");
  } catch (cause) {
    throw new Error(`cannot create the link ${ownLink}. On Windows, clone to an NTFS drive, or use WSL`, {
      cause,
    });
  }
}

if (isAfterInstallation()) process.exit();
checkNodeVersion();

// Before the hook `prepare`, the package manager has installed the packages.
const mayInstall = !isPrepareHook && !hasFlag("--build-only");
const mayBuild = !hasFlag("--packages-only") && purpose !== "tools";
const needsPackages = () => mayInstall && !isInstalled(purpose);
const needsBuild = () => mayBuild && !isBuilt(scope);

if (needsPackages() || needsBuild()) {
  await exclusively(".simurgh/prepare.lock", async () => {
    // Checked again, because another process may have done the work while this one waited for the lock.
    if (needsPackages()) await install();
    if (needsBuild()) await step("building", [process.execPath, "scripts/build.mjs", `--${scope}`]);
  });
}
