import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder } from "./debian-program.mjs";
import { exclusively } from "./lock.mjs";
import { run } from "./run.mjs";
import { findProgram } from "./servers.mjs";

/**
 * Installs a package from conda-forge into a folder of its own. Needs `micromamba`, but not root.
 *
 * @param {string} name
 * @param {string} version the beginning of the version, such as "22"
 * @param {string} [parent] where the folder is created
 * @param {"win-64"} [platform] for programs of another system
 * @returns {Promise<{ path: string } | { reason: string }>} the folder with the programs
 */
export async function condaPackage(name, version, parent = cacheFolder, platform = undefined) {
  const folder = join(parent, `conda-${name}-${version}${platform ? `-${platform}` : ""}`);
  const path = platform ? folder : join(folder, "bin");
  // The programs contain the path of their folder, so it cannot be renamed when it is complete.
  const marker = join(folder, "complete");

  return exclusively(`${folder}.lock`, async () => {
    if (existsSync(marker)) return { path };

    const micromamba = findProgram("micromamba");
    if (micromamba === undefined)
      return { reason: `micromamba is not in PATH. It is needed to install ${name} from conda-forge` };

    console.log(`downloading ${name} ${version} from conda-forge into ${folder}`);
    rmSync(folder, { recursive: true, force: true });
    const options = [
      "--yes",
      "--quiet",
      "--prefix",
      folder,
      "--override-channels",
      "--channel",
      "conda-forge",
      ...(platform ? ["--platform", platform] : []),
    ];
    const { code, output } = await run(micromamba, ["create", ...options, `${name}=${version}`]);
    if (code !== 0) return { reason: output.trim() };

    writeFileSync(marker, "");
    return { path };
  });
}
