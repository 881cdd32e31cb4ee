import { isRecord } from "../json.js";
import { LoadError } from "../load-error.js";
import { parseJson, readTextFile } from "../scenario/load-file.js";
import { type LoadReport, reportVersion } from "./report.js";

/** Reads a report that was written with `--json`. */
export async function readReport(file: string): Promise<LoadReport> {
  const value = parseJson(file, await readTextFile(file));
  if (!isReport(value)) {
    const wanted = `a phoenix-load report, version ${reportVersion}`;
    throw new LoadError(`${file}: expected ${wanted}`);
  }
  return value;
}

/** Only the name and version of the format are checked. */
function isReport(value: unknown): value is LoadReport {
  return (
    isRecord(value) &&
    value.format === "phoenix-load" &&
    value.version === reportVersion &&
    isRecord(value.totals)
  );
}
