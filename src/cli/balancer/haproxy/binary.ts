import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { isWindows } from "../../../system/windows.js";

/** The oldest version with all settings of the config. */
const oldest = "2.6";

const answerMsMax = 10_000;

/** Folders that are often missing in the PATH of users other than root. */
const systemFolders = ["/usr/local/sbin", "/usr/sbin", "/sbin", "/opt/homebrew/bin", "/opt/homebrew/sbin"];

/** Finds `haproxy` in `searchPath` or the system folders. Returns the reason if there is none that can be used. */
export function findHaproxy(searchPath: string): { path: string; version: string } | string {
  if (isWindows) return "haproxy does not run on Windows: use WSL";

  const folders = [...searchPath.split(delimiter).filter(Boolean), ...systemFolders];
  const path = folders.map((folder) => join(folder, "haproxy")).find((candidate) => existsSync(candidate));
  if (path === undefined) return "haproxy is not installed";

  const { stdout } = spawnSync(path, ["-v"], { timeout: answerMsMax });
  const [, version] = /version (\d+\.\d+[\w.]*)/.exec(String(stdout)) ?? [];
  if (version === undefined) return `the version of ${path} cannot be read`;

  if (version.localeCompare(oldest, "en", { numeric: true }) >= 0) return { path, version };
  return `${path} is version ${version}; ${oldest} or newer is needed`;
}
