import { checkNames, readOptions } from "../../options/read-options.js";
import { SimurghError } from "../../shared/errors.js";
import { fitQueueToMemory } from "../../system/queue-limit.js";

export const brokerLimits = {
  /**
   * Largest message, in bytes. Publishing a larger one throws `payload_too_large`. The broker may have a lower limit.
   * Default: 4 MiB.
   */
  messageBytesMax: 4 * 1_048_576,
  /** Bytes that the broker has not confirmed yet. Further messages are dropped and counted. Default: 16 MiB, or 1/32 of the memory. */
  queueBytesMax: 16 * 1_048_576,
};

/** The option `limits` of an engine with a broker. */
export type BrokerLimits = Readonly<typeof brokerLimits>;

/** Timeouts and periods of an engine with a broker, in milliseconds. */
export const brokerTiming = {
  /** The longest that `start` waits for the broker. Default: 10,000. */
  startTimeoutMs: 10_000,
  /** Timeout of one attempt to connect. Default: 5,000. */
  connectTimeoutMs: 5_000,
  /** The longest that `subscribe` waits for the broker. Default: 3,000. */
  interestTimeoutMs: 3_000,
  /** The longest that `stop` waits for queued messages to be sent. Default: 1,000. */
  stopTimeoutMs: 1_000,
  /**
   * Time between two announcements of this node. After three of them without an announcement, a node is removed from
   * `nodes()`. Default: 1,000.
   */
  announcePeriodMs: 1_000,
  /**
   * For brokers that charge by the command or byte: the time between the pings, announcements and other signs of life of an idle
   * node. A dead node is noticed after three of these periods. Default: 0, the usual periods.
   */
  idlePeriodMs: 0,
};

/** The option `timing` of an engine with a broker. */
export type BrokerTiming = Readonly<typeof brokerTiming>;

/** Options that all engines with a broker share. */
export interface BrokerOptions {
  /**
   * Separates clusters that share a broker. At most 64 letters, digits, `-` and `_`, in parts with dots between.
   * Default: simurgh.
   */
  readonly prefix?: string;
  /**
   * Separates clusters with the same prefix: nodes exchange messages only with nodes that have the same secret. At
   * least 16 bytes. Messages are not encrypted. Default: none.
   */
  readonly secret?: string | undefined;
  readonly limits?: Partial<BrokerLimits>;
  readonly timing?: Partial<BrokerTiming>;
}

export function invalidOption(message: string): SimurghError {
  return new SimurghError("engine_config_invalid", message);
}

/**
 * Parses `host`, `host:port` or a URL with one of `schemes`, also in quotes. Throws `engine_config_invalid`, also if a password has
 * characters that end the host.
 */
export function parseAddress(given: string, schemes: readonly string[], port: number): URL {
  const text = given.replace(/^[\s"']+|[\s"']+$/g, "");
  const [usual] = schemes;

  try {
    const url = new URL(text.includes("://") ? text : `${usual}//${text}`);
    // Throws if the credentials cannot be decoded.
    decodeURIComponent(url.username + url.password);
    url.port ||= String(port);
    // Connection strings such as that of Azure have `password=…` where a list has its next host.
    const isHost = url.hostname !== "" && !url.hostname.includes("=");
    const isWhole = isHost && !`${url.pathname}${url.search}${url.hash}`.includes("@");
    if (isWhole && schemes.includes(url.protocol)) return url;
  } catch {
    // The error may contain the password.
  }

  const hint =
    text === "" ? "it is empty" : "URL-encode special characters in the password, for example # as %23";
  const expected = `${schemes.join("// or ")}//host:${port}`;
  throw invalidOption(`the address of a server is invalid; expected ${expected}; ${hint}`);
}

export const brokerPrefix = "simurgh";

export function isBrokerPrefix(text: string): boolean {
  return /^[\w-]+(\.[\w-]+)*$/.test(text) && text.length <= 64;
}

const secretBytesMin = 16;

/**
 * Validates the options and applies the defaults. `group` names the engine in errors, and `own` has its other options. Throws
 * `engine_config_invalid`.
 */
export function resolveBrokerOptions(options: BrokerOptions, group = "", own: object = {}) {
  const { prefix = brokerPrefix, secret } = options;
  if (!isBrokerPrefix(prefix)) {
    throw invalidOption(
      "prefix must be at most 64 letters, digits, - and _, optionally separated by single dots",
    );
  }
  if (secret !== undefined && Buffer.byteLength(secret) < secretBytesMin)
    throw invalidOption(`secret must have at least ${secretBytesMin} bytes`);

  const reading = { error: invalidOption };
  const limits = readOptions({ group: "limits", defaults: brokerLimits }, options.limits, reading);
  const ranges = { idlePeriodMs: [0] } as const;
  const timing = readOptions({ group: "timing", defaults: brokerTiming, ranges }, options.timing, reading);
  if (limits.queueBytesMax < limits.messageBytesMax) {
    throw invalidOption("limits.queueBytesMax must not be smaller than limits.messageBytesMax");
  }

  const fitted = fitQueueToMemory(limits, options.limits, limits.messageBytesMax);
  const known = { prefix, secret, limits: fitted, timing };
  checkNames({ group, defaults: { ...known, ...own } }, options, reading);
  return known;
}

export type BrokerSettings = ReturnType<typeof resolveBrokerOptions>;
