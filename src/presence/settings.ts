import { compileRoutes, patternFault } from "../channels/routes.js";
import { invalid } from "../options/option-checks.js";
import type { OptionTable } from "../options/option-tables.js";
import { readOptions } from "../options/read-options.js";
import { defaultPolicy, policyFrom, type TopicPolicy } from "./delivery.js";
import type { PresenceNode, PresenceSetup, PresenceTopicOptions } from "./presence-types.js";
import { asText } from "./state/text-entry.js";
import { trackerDefaults } from "./tracker.js";

/** The options of `presence(…)` without the types of the application. */
type Options = Required<Omit<PresenceSetup<object, object>, "handleMetas">> & {
  readonly fetch: ((topic: string, presences: object) => unknown) | undefined;
  readonly handleMetas:
    | ((topic: string, diff: object, present: object, node: PresenceNode) => void)
    | undefined;
};

export type ErasedOptions = Partial<Options>;

/** How long presences wait for `fetch`. Then they are sent without the fields that it adds. */
const FETCH_TIMEOUT_MS = 5_000;

const presenceTable: OptionTable<Options> = {
  group: "presence()",
  defaults: {
    name: "presence",
    topics: {},
    downPeriodMs: trackerDefaults.downPeriodMs,
    leaveDelayMs: trackerDefaults.leaveDelayMs,
    metaBytesMax: 4_096,
    presencesPerChannelMax: 100,
    fetch: undefined,
    handleMetas: undefined,
  },
  ranges: { downPeriodMs: [2 * trackerDefaults.tickMs], leaveDelayMs: [0, 300_000] },
};

/** The options of a presence after validation, with defaults. */
export type PresenceSettings = Readonly<ReturnType<typeof resolveSettings>>;

export function resolveSettings(options: ErasedOptions) {
  const read = readOptions(presenceTable, options);
  const { name, topics, downPeriodMs, leaveDelayMs, metaBytesMax, presencesPerChannelMax } = read;

  // The name is part of a PubSub topic.
  if (!/^[\x21-\x7e]{1,64}$/.test(name)) {
    throw invalid(
      `the name of a presence must be 1 to 64 visible ASCII characters, not ${JSON.stringify(name)}`,
    );
  }

  const routes = compileRoutes(
    Object.entries(topics).map(([pattern, given]) => [pattern, policyOf(pattern, given)]),
  );
  // A message must hold at least one presence.
  const messageBytesMax = Math.max(trackerDefaults.messageBytesMax, 2 * metaBytesMax);

  return {
    name,
    /** Whether clients set the metas. They then get the changes from `ListFeeds`, and a refusal is no mistake of the application. */
    isSetByClients: false,
    tracker: { ...trackerDefaults, downPeriodMs, leaveDelayMs, messageBytesMax },
    metaBytesMax,
    presencesPerChannelMax,
    fetchTimeoutMs: FETCH_TIMEOUT_MS,
    policyOf: (topic: string): TopicPolicy => routes.match(topic) ?? defaultPolicy,
    fetch: read.fetch?.bind(options),
    handleMetas: read.handleMetas?.bind(options),
  };
}

export function clientSettings(options: ErasedOptions): PresenceSettings {
  const settings = resolveSettings(options);
  // Clients send a value every 50 ms, so more messages between the nodes would mostly cost CPU time.
  return {
    ...settings,
    isSetByClients: true,
    tracker: { ...settings.tracker, flushMs: 50, entryForm: asText, allowsMoves: true },
  };
}

function policyOf(pattern: string, given: PresenceTopicOptions): TopicPolicy {
  const group = `presence().topics[${JSON.stringify(pattern)}]`;
  const fault = patternFault(pattern);
  if (fault !== undefined) throw invalid(`${group}: ${fault}`);

  const table = {
    group,
    defaults: { keysMax: defaultPolicy.keysMax, windowMs: defaultPolicy.windowMs },
    ranges: { keysMax: [0, Number.POSITIVE_INFINITY] },
  } as const;
  const { windowMs } = readOptions<Required<PresenceTopicOptions>>(table, given);
  return policyFrom({ ...given, windowMs });
}
