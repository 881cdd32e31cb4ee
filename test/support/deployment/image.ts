import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { fileURLToPath } from "node:url";
import { consumers } from "../../../scripts/lib/freshness.mjs";
import { startProgram } from "../program.js";
import { imageStages, lastOf, type Step } from "./dockerfile.js";
import { isIgnored } from "./ignore.js";

const root = fileURLToPath(new URL("../../..", import.meta.url));
/** The folder for all files of the images. Each stage has a separate folder that is mounted here. */
const home = "/srv";

/** A container image. */
export interface Image {
  /** The folder that is mounted at {@link home}. */
  readonly folder: string;
  readonly env: Readonly<Record<string, string>>;
  readonly workdir: string;
  /** `uid:gid` */
  readonly user: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
  readonly health: readonly string[];
}

interface Stage {
  readonly name: string;
  readonly folder: string;
  readonly env: Record<string, string>;
  readonly args: Record<string, string>;
  workdir: string;
  user: string;
}

/**
 * Builds the Dockerfile without containers. Each stage has a folder, which is mounted at `/srv` while its commands run.
 * All other files are those of this machine. Instead of `npm ci`, the packages of this repository are linked, unless
 * `install` is true. `args` are the values of `--build-arg`.
 */
export async function buildImage(
  folder: string,
  install: boolean,
  args: Readonly<Record<string, string>> = {},
): Promise<Image> {
  const stages: Stage[] = [];
  const steps = imageStages();
  for (const [index, instructions] of steps.entries()) {
    const [, name = `${index}`] = / AS (\w+)$/i.exec(instructions[0]?.text ?? "") ?? [];
    const stage: Stage = {
      name,
      folder: join(folder, name),
      env: {},
      args: { ...args },
      workdir: "/",
      user: "0:0",
    };
    mkdirSync(stage.folder, { recursive: true });
    stages.push(stage);
    for (const step of instructions) await perform(step, stage, stages, install);
  }
  const [last, instructions] = [stages.at(-1), steps.at(-1)];
  if (last === undefined || instructions === undefined) throw new Error("no stage");
  const words = (keyword: string) => {
    const { words: found, text } = lastOf(instructions, keyword);
    if (found === undefined) throw new Error(`${keyword} would start a shell: ${text}`);
    return found;
  };
  return {
    folder: last.folder,
    env: last.env,
    workdir: last.workdir,
    user: last.user,
    entrypoint: words("ENTRYPOINT"),
    command: words("CMD"),
    health: words("HEALTHCHECK"),
  };
}

async function perform(step: Step, stage: Stage, stages: readonly Stage[], install: boolean): Promise<void> {
  switch (step.keyword) {
    case "ENV":
      return void Object.assign(stage.env, assignments(step.text));
    case "ARG":
      return void Object.assign(stage.args, { ...assignments(step.text), ...stage.args });
    case "WORKDIR":
      stage.workdir = step.text.replace(/\$\{(\w+)\}/g, (_whole, name: string) => stage.args[name] ?? "");
      return void mkdirSync(inside(stage, stage.workdir), { recursive: true });
    case "USER":
      stage.user = step.text;
      return;
    case "COPY":
      return copy(step, stage, stages);
    case "RUN":
      if (step.text.startsWith("npm ci ") && !install) return linkPackages(inside(stage, stage.workdir));
      return run(stage, step.text);
    case "FROM":
    case "EXPOSE":
    case "STOPSIGNAL":
    case "HEALTHCHECK":
    case "ENTRYPOINT":
    case "CMD":
      return;
    default:
      throw new Error(`unsupported instruction ${step.keyword}`);
  }
}

/** `A=1 B=2` */
const assignments = (text: string) => Object.fromEntries(text.split(" ").map((word) => word.split("=", 2)));

/** The path on this machine of a path in a stage. */
function inside(stage: Stage, path: string): string {
  const absolute = join(stage.workdir, path.startsWith("/") ? relative(stage.workdir, path) : path);
  if (absolute !== home && !absolute.startsWith(`${home}/`)) throw new Error(`${path} is not in ${home}`);
  return join(stage.folder, absolute.slice(home.length));
}

function copy(step: Step, stage: Stage, stages: readonly Stage[]): void {
  const [source = "", target = ""] = step.text.split(" ");
  const from = step.flags.get("from");
  if (from === undefined) {
    if (source !== ".") throw new Error(`only "." can be copied from the context, not ${source}`);
    const filter = (path: string) => !isIgnored(relative(root, path));
    // Copies each entry separately, because the stage itself can be in the context.
    for (const name of readdirSync(root).filter((one) => !isIgnored(one))) {
      const options = { recursive: true, filter, verbatimSymlinks: true };
      cpSync(join(root, name), join(inside(stage, target), name), options);
    }
    return;
  }
  const origin = stages.find(({ name }) => name === from);
  if (origin === undefined) throw new Error(`no stage ${from}`);
  // Links are enough, because the files are not changed afterwards.
  cpSync(inside(origin, source), inside(stage, target), { recursive: true, verbatimSymlinks: true });
}

/** Links the packages of this repository into a folder, and copies the output of its compiler, which is incremental. */
async function linkPackages(folder: string): Promise<void> {
  const program = startProgram("cp", ["-al", join(root, "node_modules"), folder]);
  const { code } = await program.ended;
  if (code !== 0) throw new Error(program.stderr);
  for (const path of ["dist", ...consumers().map((one) => `${one}/dist`)])
    if (existsSync(join(root, path))) cpSync(join(root, path), join(folder, path), { recursive: true });
  // npm changes this file. A copy protects the packages of this repository.
  const listing = join(folder, "node_modules/.package-lock.json");
  if (!existsSync(listing)) return;
  const text = readFileSync(listing);
  await startProgram("rm", [listing]).ended;
  writeFileSync(listing, text);
}

/** Runs a command of a stage as root in a new mount namespace. */
async function run(stage: Stage, command: string): Promise<void> {
  const script = `mount --bind "$1" ${home} && cd "$2" && exec sh -c "$3"`;
  const place = ["--mount", "sh", "-ec", script, "sh", stage.folder, stage.workdir, command];
  const program = startProgram("unshare", place, { ...stage.env, PATH: path() });
  const { code } = await program.ended;
  if (code !== 0) throw new Error(`${command}\n${program.stdout}${program.stderr}`);
}

/** The PATH in containers: programs of this machine instead of those of the base image. */
export const path = (): string => `${dirname(process.execPath)}:/usr/local/bin:/usr/bin:/bin:/usr/sbin:/sbin`;
