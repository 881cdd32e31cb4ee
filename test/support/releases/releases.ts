import { mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { brotliDecompressSync } from "node:zlib";
import { freePort } from "../http.js";
import { root } from "../package/installed-package.js";
import { fixture, type Program, startProgram } from "../program.js";
import { readReleased, releasedFolder } from "./released-files.js";

/** What the server bundle of a release exports. */
export type Release = typeof import("../../../src/index.js") &
  typeof import("../../../src/nats.js") &
  typeof import("../../../src/postgres.js") &
  typeof import("../../../src/redis.js");

export type ReleaseWithDocuments = Release & typeof import("../../../src/yjs.js");

export type ReleaseWithChats = Release & typeof import("../../../src/ai.js");

/** What the client bundle of a release exports. */
type ClientWithProvider = typeof import("../../../src/client-node.js") &
  typeof import("../../../src/yjs-client.js");

/** The releases whose data is frozen, the oldest first. */
const releases = readdirSync(releasedFolder)
  .filter((name) => /^\d/.test(name))
  .sort((a, b) => a.localeCompare(b, "en", { numeric: true }));

/** The only release whose programs, clients and nodes work with this one. */
export const lastRelease = releases.at(-1) ?? "";

/** The releases that have stored rooms. */
export const releasesWithStores = releases.slice(releases.indexOf("0.3.0"));

/** The releases that have stored members, last tasks, format 2 and the batches of the engine on PostgreSQL. */
export const releasesWithMembers = releases.slice(releases.indexOf("0.4.0"));

/** The releases that have stored AI chats. */
export const releasesWithChats = releases.slice(releases.indexOf("0.4.0"));

/** The releases that have stored the documents of `simurgh/yjs`. */
export const releasesWithDocuments = releases.slice(releases.indexOf("0.5.0"));

/** The releases that have stored revocations, and chats with files and request data. */
export const releasesWithRevocations = releases.slice(releases.indexOf("0.6.0"));

/** A file of what a release has stored. */
export function readStored(version: string, file: string): string {
  const text = readReleased(version, `stored/${file}`);
  return file.endsWith("postgres.sql") ? withOptionalCompression(text) : text;
}

/** The dumps are from PostgreSQL 15. Before 14, a column has no compression method, and the releases don't set one either. */
function withOptionalCompression(dump: string): string {
  const isSupported = "current_setting('server_version_num')::int >= 140000";

  return dump.replace(
    /^(ALTER TABLE .* SET COMPRESSION \w+);$/gm,
    (_, statement) => `do $$ begin if ${isSupported} then execute '${statement}'; end if; end $$;`,
  );
}

/** The address of a release. The last one is written where it finds the packages of this repository. */
export function moduleOf(version: string): string {
  if (version === "this one") return "simurgh";
  const folder = join(root, ".simurgh/releases");
  const path = join(folder, `${version}.mjs`);
  mkdirSync(folder, { recursive: true });
  const bundle = readFileSync(join(fixture("releases"), `${version}.mjs.br`));
  // Another process can read the file now.
  writeFileSync(`${path}.${process.pid}`, brotliDecompressSync(bundle));
  renameSync(`${path}.${process.pid}`, path);
  return pathToFileURL(path).href;
}

/** Loads the last release into this process. */
export function loadRelease<Exports extends Release = Release>(version: string): Promise<Exports> {
  return import(moduleOf(version));
}

/** Loads the client of the last release, with its provider for Yjs. */
export function loadReleasedProvider(version: string): Promise<ClientWithProvider> {
  return import(pathToFileURL(fixture(`release-clients/${version}.mjs`)).href);
}

/** Starts a server of a release, alone. `keeps`: the patterns of the topics that it keeps. */
export async function startRelease(
  version: string,
  keeps: string,
  folder: string,
): Promise<{ readonly port: number; readonly program: Program }> {
  const env = {
    RELEASE: moduleOf(version),
    NAME: "n1",
    MESH_PORT: String(await freePort()),
    KEEPS: keeps,
    FOLDER: folder,
  };
  const program = startProgram(process.execPath, [fixture("release-node.mjs")], env);
  return { port: Number((await program.line("listens")).split(" ")[1]), program };
}
