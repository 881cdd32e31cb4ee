import { type LogFormat, lineLogger } from "../../system/logger.js";
import { lineWriter } from "../../system/output.js";

export interface Output {
  out(line: string): void;
  err(line: string): void;
}

/** Prints the lines of a command that are not log lines, such as "ready http://…". */
export interface Printer extends Output {
  /** For the lines of another process, which are marked with its name. */
  from(source: string): Output;
}

export function createPrinter(format: LogFormat): Printer {
  const out = printTo(lineWriter(process.stdout), format, "info");
  const err = printTo(lineWriter(process.stderr), format, "error");

  return {
    out: (line) => out(line),
    err: (line) => err(line),
    from: (source) => ({ out: (line) => out(line, source), err: (line) => err(line, source) }),
  };
}

function printTo(write: (line: string) => void, format: LogFormat, level: "info" | "error") {
  const logger = lineLogger({ format, write: (line) => write(line.trimEnd()) });

  return (line: string, source?: string): void => {
    if (format === "text") write(source === undefined ? line : `${source} | ${line}`);
    else if (source !== undefined && isJsonObject(line)) write(`{"source":"${source}",${line.slice(1)}`);
    else logger[level](line, { source });
  };
}

function isJsonObject(line: string): boolean {
  if (!line.startsWith('{"')) return false;

  try {
    JSON.parse(line);
    return true;
  } catch {
    return false;
  }
}
