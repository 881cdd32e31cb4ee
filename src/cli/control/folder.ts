import type { Stats } from "node:fs";
import { chmod, lstat, mkdir, rm } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { SimurghError } from "../../shared/errors.js";
import { isWindows } from "../../system/windows.js";

/** The limit of HAProxy, whose socket is in the same folder. That of the system is slightly higher. */
const pathBytesMax = 97;

/** The variable that moves the folders of fleets. */
export const FOLDER_VARIABLE = isWindows ? "LOCALAPPDATA" : "TMPDIR";

const advice = `set ${FOLDER_VARIABLE} to a short path that only this user can write to, and use it for the other commands too`;

/** 0 on systems without user ids. */
const userId = () => process.getuid?.() ?? 0;

/**
 * The folder of the fleet with the load balancer at `port`, with its control socket and the files of its load balancer. It is
 * not in the runtime folder of the user, which the system deletes when the user logs out.
 */
export function fleetFolder(port: number): string {
  if (!isWindows) return join(tmpdir(), `simurgh-${userId()}`, String(port));

  // Node cannot set permissions on Windows. The user's profile is private, while TEMP can be a shared folder.
  const profile = process.env.LOCALAPPDATA || join(homedir(), "AppData", "Local");
  return join(profile, "simurgh", String(port));
}

/**
 * The control socket of a fleet, or on Windows the file that names its pipe. Throws `control_failed` if the path is too long for a
 * socket: Node would use the beginning of it.
 */
export function controlPath(port: number): string {
  if (isWindows) return join(fleetFolder(port), "control.json");

  const path = join(fleetFolder(port), "control.sock");
  if (Buffer.byteLength(path) <= pathBytesMax) return path;
  throw new SimurghError("control_failed", `${path} is too long for a socket; ${advice}`);
}

/** Creates the folder of a fleet if it does not exist. Only this user can access it. */
export async function makeFleetFolder(folder: string): Promise<void> {
  await makePrivate(dirname(folder));
  await makePrivate(folder);
}

export async function removeFleetFolder(port: number): Promise<void> {
  await rm(fleetFolder(port), { recursive: true, force: true });
}

/** Creates a folder, and rejects one that another user has created. */
async function makePrivate(path: string): Promise<void> {
  let found: Stats;
  try {
    await mkdir(path, { recursive: true, mode: 0o700 });
    found = await lstat(path);
  } catch (cause) {
    throw new SimurghError("control_failed", `cannot create the folder ${path}; ${advice}`, { cause });
  }

  if (!found.isDirectory() || found.uid !== userId()) {
    throw new SimurghError("control_failed", `${path} does not belong to this user; ${advice}`);
  }
  if ((found.mode & 0o077) !== 0) await chmod(path, 0o700);
}
