import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Dialect } from "./load/dialects.js";

/** The measurements of each server, one value for each slice. */
export const QUESTIONS = [
  "one at a time",
  "bursts of 10",
  "connect+join",
  "first joins",
  "ping+reply",
  "idle bytes",
  "idle heap",
] as const;
/** Only Simurgh's servers take pushed bursts. */
export type Question = (typeof QUESTIONS)[number] | "pushed bursts";

/** A compared server. */
export interface Contestant {
  readonly name: string;
  /** The protocol of its clients. */
  readonly dialect: Dialect;
  /** The path of its program, relative to this folder. */
  readonly script: string;
  readonly args?: readonly string[];
  readonly nodeArgs?: readonly string[];
  /** The program that runs it. Default: Node.js. */
  readonly runtime?: string;
  /** Measurements that do not apply to it. */
  readonly without?: readonly Question[];
  /** A missing requirement, or undefined. */
  readonly missing?: () => string | undefined;
}

/** `npm run test:all` puts Bun here. */
const bun = fileURLToPath(new URL("../../node_modules/.bin/bun", import.meta.url));
const onBun = {
  runtime: bun,
  missing: () => (existsSync(bun) ? undefined : "Bun, which `npm run test:all` installs"),
};

/** The program of the release in `bench/phoenix`. */
const phoenix = process.env.PHOENIX;
const onPhoenix = {
  dialect: "simurgh",
  script: "./servers/phoenix.js",
  without: ["idle heap"],
  missing: () => (phoenix === undefined ? "PHOENIX, the program of the release in bench/phoenix" : undefined),
} as const;

/** The folder of another version of Simurgh, built. */
const other = process.env.OTHER;

/** The server that the others are compared with. */
export const OWN = "simurgh";

export const BARE_NET: Contestant = {
  name: "bare node:net",
  dialect: "bare",
  script: "./servers/bare-net.js",
};

/** In the order of the table. */
const CONTESTANTS: readonly Contestant[] = [
  {
    name: "C, write per socket",
    dialect: "plain",
    script: "./servers/c-write.js",
    without: ["connect+join", "first joins", "ping+reply", "idle bytes", "idle heap"],
    missing: () => (spawnSync("cc", ["--version"]).status === 0 ? undefined : "a C compiler, cc"),
  },
  { name: OWN, dialect: "simurgh", script: "./servers/simurgh.js" },
  {
    name: "simurgh, other version",
    dialect: "simurgh",
    script: `${other}/bench/dist/servers/simurgh.js`,
    missing: () => (other === undefined ? "OTHER, the folder of a built version" : undefined),
  },
  { name: "simurgh, history", dialect: "simurgh", script: "./servers/simurgh.js", args: ["--history"] },
  BARE_NET,
  { name: "ws, send to each", dialect: "bare", script: "./servers/bare-ws.js" },
  { name: "simurgh on Bun", dialect: "simurgh", script: "./servers/simurgh.js", ...onBun },
  { name: "Bun.serve, send to each", dialect: "bare", script: "./servers/bare-bun.js", ...onBun },
  { name: "Socket.IO", dialect: "socket-io", script: "./servers/socket-io.js" },
  { name: "Phoenix, Bandit", args: [phoenix ?? "", "bandit"], ...onPhoenix },
  { name: "Phoenix, Cowboy", args: [phoenix ?? "", "cowboy"], ...onPhoenix },
];

/** The servers with one of the words in their name, and the one that they are compared with. Without words: all. */
export function contestantsOf(words: readonly string[]): readonly Contestant[] {
  if (words.length === 0) return CONTESTANTS;
  return CONTESTANTS.filter(({ name }) => name === OWN || words.some((word) => name.includes(word)));
}
