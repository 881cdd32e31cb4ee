import { cpSync, mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { startProgram } from "../program.js";

/** The root of the repository. */
export const root = fileURLToPath(new URL("../../..", import.meta.url));

/** Runs a program until it exits. */
export async function runIn(folder: string, command: string, args: readonly string[]) {
  const program = startProgram(command, args, {}, folder);
  const { code } = await program.ended;
  return { code, stdout: program.stdout, stderr: program.stderr };
}

/** Creates an empty project. Returns its folder. */
export function createProject(): string {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-package-"));
  writeFileSync(join(folder, "package.json"), '{ "type": "module", "private": true }');
  return folder;
}

/** Packs the package into a folder. It must be built. */
export async function pack(
  folder: string,
): Promise<{ readonly archive: string; readonly files: readonly string[] }> {
  const args = ["pack", "--ignore-scripts", "--json", "--pack-destination", folder];
  const [{ filename, files }] = JSON.parse((await runIn(root, "npm", args)).stdout);
  return { archive: filename, files: files.map(({ path }: { path: string }) => path) };
}

/** Unpacks an archive of the package into a project, and links other packages. */
export async function installArchive(
  folder: string,
  archive: string,
  others: readonly string[],
): Promise<void> {
  const target = join(folder, "node_modules", "simurgh");
  mkdirSync(target, { recursive: true });
  const { code, stderr } = await runIn(folder, "tar", [
    "-xzf",
    archive,
    "-C",
    target,
    "--strip-components=1",
  ]);
  if (code !== 0) throw new Error(`tar failed: ${stderr}`);
  linkPackages(folder, others);
}

/** Copies the built package into a project, and links other packages, like a package manager. */
export function install(folder: string, others: readonly string[], layout: "npm" | "pnpm" = "npm"): void {
  const modules = join(folder, "node_modules");
  // pnpm puts each package beside its own dependencies, and links it into the project.
  const own = layout === "npm" ? modules : join(modules, ".pnpm", "simurgh", "node_modules");
  for (const part of ["package.json", "dist"])
    cpSync(join(root, part), join(own, "simurgh", part), { recursive: true });
  linkPackages(folder, others, own);
  if (layout === "pnpm") link(join(own, "simurgh"), join(modules, "simurgh"));
}

/** Links the dependencies of the package into `own`, and other packages into the project. */
export function linkPackages(
  folder: string,
  others: readonly string[],
  own = join(folder, "node_modules"),
): void {
  const { dependencies } = JSON.parse(readFileSync(join(root, "package.json"), "utf8"));
  for (const name of Object.keys(dependencies)) link(join(root, "node_modules", name), join(own, name));
  for (const name of others) link(join(root, "node_modules", name), join(folder, "node_modules", name));
}

function link(target: string, path: string): void {
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(target, path);
}
