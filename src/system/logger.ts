import { refuseExtra } from "../options/option-checks.js";
import { checkOptionsOf } from "../options/read-options.js";
import { stackOf } from "../shared/errors.js";
import type { LogFields, Logger } from "../shared/logger.js";
import { onRejection } from "../shared/result.js";
import { asOneLine, controlCharacters, lineWriter } from "./output.js";

const severity = { debug: 0, info: 1, warn: 2, error: 3, silent: 4 } as const;

/** The minimum level that is written. `silent` writes nothing. */
export type LogLevel = keyof typeof severity;

/** The format of a log line. */
export type LogFormat = "text" | "json";

/** Options of `lineLogger`. */
export interface LineLoggerOptions {
  /** Default: "info". */
  readonly level?: LogLevel;
  /** `json`: one object per line, with `time`, `level`, `message` and the fields. Default: "text". */
  readonly format?: LogFormat;
  /** Fields for every line, such as the name of the node. */
  readonly fields?: LogFields;
  /** Writes a line, which ends with a newline. Default: writes to stderr without blocking. */
  readonly write?: (line: string) => void;
}

/** Characters that would break the line or its fields without quotes. */
const needsQuotes = /[\s"=\\\p{Cc}]|^$/u;

function toJson(value: unknown): string {
  return asOneLine(JSON.stringify(value));
}

function formatFields(fields: LogFields): string {
  let text = "";
  for (const [key, value] of Object.entries(fields)) {
    if (value === undefined) continue;
    const plain = String(value);
    text += ` ${key}=${needsQuotes.test(plain) ? toJson(plain) : plain}`;
  }
  return text;
}

/** Formats a log line: time, level, message, and fields as key=value. Values from clients cannot break the line. */
export function formatLine(timeMs: number, level: string, message: string, fields?: LogFields): string {
  const time = new Date(timeMs).toISOString();
  const safeMessage = message.replace(controlCharacters, " ");
  return `${time} ${level.toUpperCase().padEnd(5)} ${safeMessage}${fields ? formatFields(fields) : ""}\n`;
}

/** One log line as a JSON object. Fields cannot replace the time, the level or the message. */
function formatJson(timeMs: number, level: string, message: string, fields?: LogFields): string {
  const own = { time: new Date(timeMs).toISOString(), level, message };
  return `${toJson({ ...own, ...fields, ...own })}\n`;
}

/**
 * A logger that writes one line for each event.
 *
 * @example
 * ```ts
 * createEndpoint({ sockets: { "/socket": app }, logger: lineLogger({ level: "warn" }) });
 * ```
 */
export function lineLogger(options?: LineLoggerOptions): Logger;
export function lineLogger(options: LineLoggerOptions = {}, extra?: unknown): Logger {
  refuseExtra("lineLogger", extra);
  checkOptionsOf("lineLogger()", options, { level: true, format: true, fields: true, write: true });

  const format = options.format === "json" ? formatJson : formatLine;
  const threshold = severity[options.level ?? "info"];
  const write = options.write ?? ((line: string) => lineWriter(process.stderr)(line.trimEnd()));

  const log = (level: keyof Logger) => (message: string, fields?: LogFields) => {
    if (severity[level] < threshold) return;
    const all = options.fields ? { ...options.fields, ...fields } : fields;
    write(format(Date.now(), level, message, all));
  };
  return { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") };
}

export const silentLogger: Logger = lineLogger({ level: "silent" });

/** Wraps the application's logger, also one of pino, Fastify or bunyan. Its first error is written to stderr. */
export function guardLogger(logger: Logger): Logger {
  // pino and bunyan take the fields before the message, and would drop them.
  const takesFieldsFirst = "bindings" in Object(logger) || "addStream" in Object(logger);

  let hasFailed = false;
  const failed = (cause: unknown) => {
    if (!hasFailed)
      lineLogger().error("logger failed; further failures are not logged", { error: stackOf(cause) });
    hasFailed = true;
  };

  const log = (level: keyof Logger) => (message: string, fields?: LogFields) => {
    try {
      const content = takesFieldsFirst ? [fields ?? {}, message] : [message, fields];
      onRejection(Reflect.apply(logger[level], logger, content), failed);
    } catch (cause) {
      failed(cause);
    }
  };
  return { debug: log("debug"), info: log("info"), warn: log("warn"), error: log("error") };
}
