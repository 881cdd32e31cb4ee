import { randomBytes } from "node:crypto";
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { install, root, runIn } from "../support/package/installed-package.js";
import { downgradePackage } from "../support/releases/last-package.js";
import type { Platform } from "./platforms.js";

async function run(folder: string, command: string, ...args: string[]): Promise<void> {
  const { code, stdout, stderr } = await runIn(folder, command, args);
  if (code !== 0) throw new Error(`${command} ${args.join(" ")} failed:\n${stdout}${stderr}`);
}

/** Creates the project of `npm create simurgh` below `home`, and returns its folder. */
async function createTemplate(home: string): Promise<string> {
  // Outside of the repository, the program only needs the name of an archive.
  for (const part of ["package.json", "dist", "template"])
    cpSync(join(root, "create-simurgh", part), join(home, "create-simurgh", part), { recursive: true });
  writeFileSync(join(home, "simurgh-1.0.0.tgz"), "");
  await run(home, process.execPath, "create-simurgh/dist/main.js", "chat");

  const folder = join(home, "chat");
  const { dependencies, devDependencies } = JSON.parse(readFileSync(join(folder, "package.json"), "utf8"));
  const packages = Object.keys({ ...dependencies, ...devDependencies }).filter((name) => name !== "simurgh");
  install(folder, [...packages, ".bin"]);
  return folder;
}

/** Builds the project as it is, and returns its folder. */
export async function buildTemplate(home: string): Promise<string> {
  const folder = await createTemplate(home);
  await run(folder, "npm", "run", "build");
  return folder;
}

/** Builds the project with the `server.ts` beside this file, and returns its folder. */
export async function buildProject(home: string): Promise<string> {
  const folder = await createTemplate(home);

  const server = readFileSync(new URL("server.ts", import.meta.url), "utf8");
  writeFileSync(join(folder, "src/server.ts"), server.replaceAll("../../create-simurgh/template/src/", "./"));

  await run(folder, "npm", "run", "build");
  return folder;
}

/** Builds the same project with the last release, and returns its folder. */
export async function buildOldProject(home: string): Promise<string> {
  const folder = await buildProject(home);
  downgradePackage(join(folder, "node_modules/simurgh"));
  return folder;
}

/** The project as a platform runs it, with the variables that the guide names. */
export function releaseOn(platform: Platform, folder: string, env: NodeJS.ProcessEnv = {}) {
  const secret = randomBytes(32).toString("base64");
  const command = startCommand(folder, platform.start);
  return {
    command,
    folder,
    memoryMb: platform.memoryMb,
    env: { [platform.variable]: "1", SIMURGH_SECRET: secret, ...env },
  };
}

/** The command that a platform reads from a file of the project. */
function startCommand(folder: string, file: Platform["start"]): string[] {
  const text = readFileSync(join(folder, file), "utf8");
  if (file === "Procfile") return text.replace(/^web:/, "").trim().split(" ");

  return JSON.parse(/^ENTRYPOINT (.*)$/m.exec(text)?.[1] ?? "");
}
