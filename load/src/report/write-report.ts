import { access, constants, stat, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { LoadError } from "../load-error.js";

/** The name with which a report goes to other programs. */
export const standardOutput = "-";

/** Checks before a run that its report can be written. */
export async function checkReportFile(file: string): Promise<void> {
  if (file === standardOutput) return;
  const folder = dirname(file);
  const found = await stat(file).catch(() => undefined);
  if (found?.isDirectory()) throw new LoadError(`${file} is a folder: add the name of the report`);
  const isFolder = await stat(folder).then(
    (one) => one.isDirectory(),
    () => false,
  );
  if (!isFolder) throw new LoadError(`${file}: there is no folder ${folder}`);
  await access(found === undefined ? folder : file, constants.W_OK).catch((cause) => {
    throw new LoadError(`${file} cannot be written: permission denied`, { cause });
  });
}

/** Writes a report to a file. */
export async function writeReport(file: string, text: string): Promise<void> {
  try {
    if (file === standardOutput) process.stdout.write(text);
    else await writeFile(file, text);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    throw new LoadError(`${file}: ${why}`, { cause: error });
  }
}
