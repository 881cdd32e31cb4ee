/** Wine has no junctions, with which npm and `scripts/prepare.mjs` link folders on Windows. So the links are made from outside. */
import { execFileSync } from "node:child_process";
import { symlinkSync } from "node:fs";
import { join } from "node:path";
import type { Machine } from "./wine.js";

const linkPackage = ({ clone }: Machine) => symlinkSync("..", join(clone, "node_modules", "simurgh"));

/** Installs what `npm start` would. */
export async function installDemo(machine: Machine): Promise<void> {
  await machine.run("cmd.exe", machine.clone, "npm ci --workspaces=false");
  linkPackage(machine);
}

/** Installs what `npm test` would. npm links its workspace, so the npm of Linux fetches the packages for Windows. */
export function installTools(machine: Machine): void {
  const forWindows = ["--os=win32", "--cpu=x64", "--ignore-scripts", "--include=dev"];
  const tools = ["--workspace=simurgh-tests", "--include-workspace-root"];

  execFileSync("npm", ["ci", ...forWindows, ...tools], { cwd: machine.clone, stdio: "pipe" });
  linkPackage(machine);
}
