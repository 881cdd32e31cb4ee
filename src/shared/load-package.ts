import { SimurghError } from "./errors.js";

/**
 * Loads a package that applications install only if they need it. `load` imports it by its name, so that bundlers find it.
 * Rejects with `engine_not_installed`, without the import stack of Node, if it is missing or lacks an export.
 */
export async function loadPackage<Module>(name: string, load: () => Promise<Module>): Promise<Module> {
  try {
    return await load();
  } catch (cause) {
    const { code, message } = Object(cause);
    if (String(message).includes(`'${name}' does not provide an export`)) throw tooOld(name);

    // Node writes 'redis', and Yarn "tried to access redis". A package that it needs itself may be missing, too.
    const isNamed = new RegExp(`('|to access )${name}(?![\\w/-])`).test(message);
    const isMissing = /MODULE_NOT_FOUND$/.test(code) && isNamed;
    if (!isMissing) throw cause;
    throw new SimurghError("engine_not_installed", `the package ${name} is missing: npm install ${name}`);
  }
}

/** The manifest accepts any version of such a package. Otherwise npm would refuse projects that have an older one for other purposes. */
export function tooOld(name: string): SimurghError {
  return new SimurghError(
    "engine_not_installed",
    `the package ${name} is too old: npm install ${name}@latest`,
  );
}
