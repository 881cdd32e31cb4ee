import { readFileSync } from "node:fs";
import { type Host, HostNetwork } from "../hosts/host-network.js";
import { descendants, type Ended, isRunning, type Program, startProgram } from "../program.js";
import { until } from "../wait.js";
import { type Image, path } from "./image.js";

/** Folders that can be separate mounts. Each must become read-only. */
const folders = ["/", "/srv", "/tmp", "/var/tmp", "/dev/shm", "/run"];

/** The command that runs others as a user without capabilities, and without ways to regain them. */
const asUser = (user: string) => {
  const [uid, gid] = user.split(":");
  const noPrivileges = ["--bounding-set=-all", "--inh-caps=-all", "--ambient-caps=-all", "--no-new-privs"];
  return ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--clear-groups", ...noPrivileges];
};

/** A container with its own process and mount namespaces. */
export interface Container {
  readonly program: Program;
  /** The id of the first process, outside of the container. */
  readonly pid: number;
  /** Runs a command in the container, like `docker exec`. The working directory is `/`. */
  exec(words: readonly string[]): Promise<Ended & { readonly output: string }>;
  kill(): Promise<void>;
}

interface Surroundings {
  /** The host whose network the container uses. Default: this machine. */
  readonly host?: Host;
  /** Writable files and folders of this machine, by their path in the container. They are mounted in this order. */
  readonly mounts?: Readonly<Record<string, string>>;
}

/** Starts a container of an image; `command` replaces the command of the image. */
export async function startContainer(
  image: Image,
  given: Readonly<Record<string, string>>,
  command: readonly string[] = image.command,
  { host, mounts = {} }: Surroundings = {},
): Promise<Container> {
  const env = Object.entries({ PATH: path(), ...image.env, ...given }).map(
    ([name, value]) => `${name}=${value}`,
  );
  const readOnly = folders.filter((folder) => !(folder in mounts));
  const script = [
    'mount --bind "$1" /srv',
    ...Object.entries(mounts).map(([target, source]) => `mount --bind '${source}' '${target}'`),
    `for folder in ${readOnly.join(" ")}; do mount -o remount,bind,ro "$folder" 2>/dev/null || true; done`,
    'cd "$2"; shift 2; exec "$@"',
  ].join("\n");
  const namespaces = ["--mount", "--pid", "--fork", "--mount-proc"];
  const shell = ["sh", "-ec", script, "sh", image.folder, image.workdir];
  const inside = ["env", "-i", ...env, ...asUser(image.user), ...image.entrypoint, ...command];
  const args = [...namespaces, ...shell, ...inside];
  const program = host
    ? startProgram(...HostNetwork.within(host, "unshare", args))
    : startProgram("unshare", args);
  const pid = await until(() => descendants(program.pid)[0], "the first process of the container");
  const exec = async (words: readonly string[]) => {
    const place = ["--target", `${pid}`, "--mount", "--pid", "--net"];
    const one = startProgram("nsenter", [...place, "env", "-i", ...env, ...asUser(image.user), ...words]);
    const ended = await one.ended;
    return { ...ended, output: one.stdout + one.stderr };
  };
  const kill = async () => {
    // When the first process ends, the kernel ends the others, and then `unshare` exits.
    if (isRunning(pid)) process.kill(pid, "SIGKILL");
    await program.ended;
  };
  return { program, pid, exec, kill };
}

/** A field of `/proc/PID/status`, such as `Uid`, `CapEff` or `NSpid`. */
export function statusOf(pid: number, field: string): string {
  const text = readFileSync(`/proc/${pid}/status`, "utf8");
  return new RegExp(`^${field}:\\s*(.*)$`, "m").exec(text)?.[1]?.trim() ?? "";
}

/** Why this machine cannot run such containers, or undefined if it can. */
export async function whyNoContainers(): Promise<string | undefined> {
  if (process.platform !== "linux" || process.getuid?.() !== 0) return "they need root on Linux";
  const words = ["--mount", "--pid", "--fork", "--mount-proc", "sh", "-ec"];
  const script = `mount --bind /srv /srv; exec ${asUser("1000:1000").join(" ")} ${process.execPath} -e 0`;
  const program = startProgram("unshare", [...words, script]);
  program.child.on("error", () => {});
  const { code } = await program.ended;
  return code === 0
    ? undefined
    : program.stderr.trim().split("\n").at(-1) || `unshare exited with code ${code}`;
}
