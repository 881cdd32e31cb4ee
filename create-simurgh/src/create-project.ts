import { execSync } from "node:child_process";
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from "node:fs";
import { basename, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { writeIgnoreFiles } from "./ignore-files.js";

const template = fileURLToPath(new URL("../template", import.meta.url));
const clone = fileURLToPath(new URL("../..", import.meta.url));

/** Creates a project in a folder, whose name is that of the package. Throws errors with a message for the user. */
export function createProject(path: string, react: boolean): string {
  const folder = resolve(path);
  const packageName = basename(folder);
  if (!/^[a-z\d][a-z\d._-]{0,213}$/.test(packageName)) {
    throw new Error(`"${packageName}" is no name for a package: use lower-case letters, digits and dashes`);
  }
  // A new repository can have a README, a licence and other files, which stay.
  const taken = readdirSync(template).filter(
    (name) => existsSync(join(folder, name)) && name !== "README.md",
  );
  if (taken.length > 0) throw new Error(`${folder} has ${taken.join(", ")} already: name another folder`);

  const readme = join(folder, "README.md");
  const hasReadme = existsSync(readme);
  mkdirSync(folder, { recursive: true });
  copyTemplate(folder, react);
  for (const warning of writeIgnoreFiles(folder)) console.warn(`warning: ${warning}`);
  const file = packClone(folder) ?? copyArchive(folder);

  if (!hasReadme) edit(readme, (text) => text.replaceAll("my-app", packageName));
  edit(join(folder, "package.json"), (text) => {
    const manifest = JSON.parse(text);
    manifest.name = packageName;
    if (file !== undefined) manifest.dependencies.simurgh = `file:${file}`;
    return `${JSON.stringify(manifest, (key, value) => (react || !isOfReact(key) ? value : undefined), 2)}\n`;
  });
  return folder;
}

const isOfReact = (dependency: string) => /^(@types\/|@vitejs\/plugin-)?react(-dom)?$/.test(dependency);

/** Copies the template with one of its two pages. */
function copyTemplate(folder: string, react: boolean): void {
  const ofOtherPage = react ? /^(plain\.html|main\.ts)$/ : /^index\.html$|\.tsx$/;
  const filter = (path: string) => !ofOtherPage.test(basename(path));
  cpSync(template, folder, { recursive: true, force: false, filter });
  if (react) return;

  renameSync(join(folder, "plain.html"), join(folder, "index.html"));
  edit(join(folder, "vite.config.ts"), (text) =>
    text.replace(/import react .*\s+/, "").replace("react(), ", ""),
  );
}

/** Packs the clone that this program is in. Returns the name of the file. Undefined: the program is not in a clone. */
function packClone(folder: string): string | undefined {
  const manifest = join(clone, "package.json");
  const { name, version } = existsSync(manifest) ? JSON.parse(readFileSync(manifest, "utf8")) : {};
  if (name !== "simurgh") return undefined;

  // On Windows, npm needs a shell. Passing the folder in a variable avoids quoting it.
  const env = { ...process.env, npm_config_pack_destination: folder };
  execSync("npm pack", { cwd: clone, env, stdio: "pipe" });
  return `${name}-${version}.tgz`;
}

/** Copies simurgh from the current folder, if `npm pack` has made it. Returns the name of the file. */
function copyArchive(folder: string): string | undefined {
  const file = readdirSync(".").findLast((name) => /^simurgh-\d.*\.tgz$/.test(name));
  if (file !== undefined) copyFileSync(file, join(folder, file));
  return file;
}

function edit(path: string, change: (text: string) => string): void {
  writeFileSync(path, change(readFileSync(path, "utf8")));
}
