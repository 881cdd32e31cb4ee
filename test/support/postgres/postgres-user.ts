import { spawnSync } from "node:child_process";

export const isRoot = process.getuid?.() === 0;

/** PostgreSQL refuses to run as root. Undefined: the current user runs it, or the machine has no user `postgres`. */
export const postgresUser = isRoot ? idsOf("postgres") : undefined;

function idsOf(name: string): { readonly uid: number; readonly gid: number } | undefined {
  const [uid, gid] = ["-u", "-g"].map((flag) => spawnSync("id", [flag, name], { encoding: "utf8" }));
  return uid?.status === 0 ? { uid: Number(uid.stdout), gid: Number(gid?.stdout) } : undefined;
}
