import { inspect } from "node:util";

/** Their meaning is in `docs/errors.md`. */
export const errorCodes = [
  "mesh_bind_failed",
  "mesh_config_invalid",
  "discovery_config_invalid",
  "discovery_start_failed",
  "engine_config_invalid",
  "engine_unreachable",
  "engine_refused",
  "engine_not_installed",
  "history_timeout",
  "history_refused",
  "store_unusable",
  "store_refused",
  "room_unknown",
  "room_unavailable",
  "room_not_found",
  "room_changed",
  "room_input_invalid",
  "payload_not_object",
  "payload_not_json",
  "payload_binary_v1",
  "payload_too_large",
  "field_too_long",
  "not_joined",
  "name_reserved",
  "transaction_unknown",
  "endpoint_config_invalid",
  "endpoint_bind_failed",
  "endpoint_state",
  "token_config_invalid",
  "token_data_invalid",
  "revocation_invalid",
  "revocation_not_stored",
  "revocation_incomplete",
  "balancer_bind_failed",
  "balancer_start_failed",
  "balancer_update_failed",
  "scale_config_invalid",
  "balancer_unreachable",
  "app_load_failed",
  "fleet_start_failed",
  "fleet_port_taken",
  "fleet_not_found",
  "fleet_node_unknown",
  "fleet_request_refused",
  "drain_failed",
  "deploy_failed",
  "control_failed",
] as const;

/** A stable error code. */
export type ErrorCode = (typeof errorCodes)[number];

/** All operational errors. Programs should check `code`; `message` is for people. */
export class SimurghError extends Error {
  override readonly name = "SimurghError";
  readonly code: ErrorCode;

  constructor(code: ErrorCode, message: string, options?: { cause?: unknown }) {
    super(`${code}: ${message}`, options);
    this.code = code;
    this.stack = [`${this.name}: ${this.message}`, ...appFrames(this)].join("\n");
  }
}

/** The message of an error, without the code that it begins with. */
export function plainMessageOf(error: unknown): string {
  const { code, message = String(error) } = Object(error);
  return message.replace(`${code}: `, "");
}

/** A store cannot be opened now, because its server is unreachable. Unlike after a refusal, a later attempt may succeed. */
export class StoreUnreachableError extends SimurghError {
  /** Other copies of this package, also of earlier releases, read this property, so its name must stay. */
  readonly isStoreAway = true;

  constructor(message: string, cause: unknown) {
    super("store_unusable", message, { cause });
  }
}

// Neither of these uses `instanceof`: the store of a command may come from another copy of this package.

export function isStoreUnreachable(error: unknown): error is StoreUnreachableError {
  return Object(error).isStoreAway === true;
}

/** Whether a store works, and has only refused this request. */
export function isStoreRefusal(error: unknown): boolean {
  return Object(error).code === "store_refused";
}

/** The folder of this package. In the repository it is not below `node_modules`. A CommonJS bundle has no URL. */
const ownFolder = URL.canParse("..", import.meta.url)
  ? new URL("..", import.meta.url).pathname
  : "node_modules";

/** The folder that stacks name instead if source maps are enabled, as tsx does. A bundle of the application has no such folder. */
const ownSources = /\/dist\/chunks\/[^/]+$/.test(import.meta.url)
  ? ownFolder.replace(/dist\/$/, "src/")
  : ownFolder;

/** The lines of a stack that are in the application, and not in Node or a package. */
export function appFrames({ stack = "" }: Error): string[] {
  const frames = stack.split("\n").filter((line) => /^ +at .*[/\\]/.test(line));
  const isOwn = (line: string) => line.includes(ownFolder) || line.includes(ownSources);
  return frames.filter((line) => !/node:|node_modules/.test(line) && !isOwn(line));
}

/** Nested objects of a thrown value are left out, because they may contain secrets. */
const SHALLOW = { depth: 0, breakLength: Number.POSITIVE_INFINITY, maxStringLength: 1_000 };

/** The stack of an error and of its causes, or any other thrown value as text. Never throws. */
export function stackOf(thrown: unknown, causes = 3): string {
  if (typeof thrown === "string") return thrown;
  try {
    if (!(thrown instanceof Error)) return inspect(thrown, SHALLOW);
    const { stack = thrown.message, cause } = thrown;
    // The message of a SimurghError contains that of its cause.
    const inner =
      thrown instanceof AggregateError ? thrown.errors : thrown instanceof SimurghError ? [] : [cause];
    const shown = inner.filter((one) => one !== undefined).slice(0, causes);
    return [stack, ...shown.map((one) => `[cause]: ${stackOf(one, causes - 1)}`)].join("\n");
  } catch {
    // Its getters throw.
    return Object.prototype.toString.call(thrown);
  }
}

/** The error of a server that cannot listen. */
export function bindFailed(
  port: number,
  host: string | undefined,
  cause: unknown,
  whyTaken = "another program uses this port; stop it, or choose another port",
): SimurghError {
  const what = `cannot listen on ${host ?? "*"}:${port}`;
  const { code, message = String(cause) } = Object(cause);
  const isTaken = code === "EADDRINUSE";
  const why = isTaken ? whyTaken : message;
  return new SimurghError("endpoint_bind_failed", `${what}: ${why}`, isTaken ? undefined : { cause });
}

export function notJoined(call: string, topic: string): SimurghError {
  const fix = "call it in ch.afterJoin(() => …)";
  return new SimurghError(
    "not_joined",
    `${call} on ${JSON.stringify(topic)} before join has returned: ${fix}`,
  );
}
