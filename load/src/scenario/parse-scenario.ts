import { type Reading, readNumber } from "../input.js";
import { isRecord } from "../json.js";
import { parseAssertion } from "../report/assertion.js";
import { type FieldFault, Fields } from "./fields.js";
import { hasMessage, hasStamp, placeholderFault } from "./payload.js";
import type { LoadPlan } from "./plan.js";
import type { RoomPlan } from "./scenario.js";
import { sourceAddresses } from "./sources.js";

export const connectionsMax = 10_000_000;
const rateMax = 10_000_000;
const topicsPerClientMax = 10_000;
const bytesMax = 16_777_216;
const secondsMax = 1_000;

const fieldNames = [
  ...["name", "url", "vsn", "connections", "ramp", "duration", "params", "headers", "authToken", "tokens"],
  ...["topics", "publish", "presence", "longPollShare", "slow", "churn", "storms", "hooks", "sources"],
  ...["heartbeat", "limits", "seed", "assert", "search"],
];

/**
 * Checks a scenario and sets the defaults. Returns the invalid fields if there are any. Adds texts about values that may not
 * mean what was intended to `warnings`.
 */
export function parseScenario(value: unknown, warnings: string[] = []): LoadPlan | FieldFault[] {
  const faults: FieldFault[] = [];
  const fields = new Fields(value, "", { faults, warnings }, fieldNames);
  const plan = planOf(fields);
  return faults.length > 0 ? faults : plan;
}

/** The plan, in which invalid fields have their defaults. */
export function planOf(fields: Fields) {
  const connections = fields.number("connections", 1, 1, connectionsMax, true);
  if (!fields.has("connections")) fields.fault("connections", "the number of clients");
  const topics = fields.within("topics", ["name", "perClient", "clientsPerTopic", "join", "history", "room"]);
  const room = roomOf(topics);
  const presence = fields.within("presence", ["event", "payload"]);
  const slow = fields.within("slow", ["share", "pause"]);
  const limits = fields.within("limits", ["connect", "join", "ramp", "settle", "late"]);
  const [addresses, params] = [urls(fields), fields.record("params")];
  return {
    name: fields.text("name", "load"),
    urls: addresses,
    vsn: vsn(fields, params.vsn ?? new URL(addresses[0] ?? "ws://x").searchParams.get("vsn")),
    connections,
    ramp: ramp(fields),
    durationMs: fields.duration("duration", 10_000, 100),
    params,
    headers: fields.record("headers"),
    authToken: fields.has("authToken") ? fields.text("authToken", "token") : null,
    tokens: fields.lines("tokens"),
    topics: {
      name: topics.text("name", "room:lobby"),
      perClient: topics.number("perClient", 1, 1, topicsPerClientMax, true),
      clientsPerTopic: topics.number("clientsPerTopic", connections, 1, connectionsMax, true),
      join: topics.json("join", {}),
      history: topics.flag("history", false),
      ...(room === undefined ? {} : { room }),
    },
    publish: fields.has("publish") ? publish(fields, connections, room) : null,
    presence: {
      event: presence.has("event") ? presence.text("event", "presence") : null,
      payload: presence.json("payload", {}),
    },
    longPollShare: fields.share("longPollShare", 0),
    slow: { share: slow.share("share", 0), pauseMs: slow.duration("pause", 2_000, 10) },
    churn: fields.number("churn", 0, 0, rateMax),
    storms: fields
      .each("storms", ["at", "share"])
      .map((storm) => ({ atMs: storm.duration("at", 0), share: storm.share("share", 1) })),
    hooks: fields.each("hooks", ["at", "name", "run", "kill", "signal", "disruptive"]).map(hook),
    sources: sources(fields),
    heartbeatMs: fields.duration("heartbeat", 30_000, 1_000),
    limits: {
      connectMs: limits.duration("connect", 10_000, 100),
      joinMs: limits.duration("join", 10_000, 100),
      rampMs: limits.duration("ramp", 15_000, 100),
      settleMs: limits.duration("settle", 5_000, 100),
      lateMs: limits.duration("late", 1_000, 1),
    },
    seed: fields.number("seed", 1, 0, Number.MAX_SAFE_INTEGER, true),
    asserts: asserts(fields),
    search: fields.has("search") ? search(fields) : null,
  };
}

function urls(fields: Fields): string[] {
  const urls = fields.texts("url").map(webSocketUrl);
  const valid = urls.filter((url) => url !== undefined);
  if (urls.length === 0 || valid.length < urls.length)
    fields.fault("url", "an address such as ws://localhost:4000/socket");
  return valid;
}

/** The address of a socket from `ws://…`, from the address of its page, or from `localhost:4000/socket`. */
function webSocketUrl(text: string): string | undefined {
  const address = text.trim();
  const [, scheme = "", rest = address] = /^(?:(\w+):)?\/\/(.*)$/s.exec(address) ?? [];
  const secure = { "": "ws", http: "ws", ws: "ws", https: "wss", wss: "wss" }[scheme.toLowerCase()];
  const url = `${secure}://${rest}`;
  return secure !== undefined && /^[^/?#]/.test(rest) && URL.canParse(url) ? url : undefined;
}

/** `asked`: the version in the parameters of the connection, such as in an address copied from a browser. */
function vsn(fields: Fields, asked: string | null): 1 | 2 {
  const value = String(fields.raw("vsn") ?? asked ?? 2).trim();
  if (/^[12](\.0){0,2}$/.test(value)) return value.startsWith("1") ? 1 : 2;
  fields.fault("vsn", "1 or 2");
  return 2;
}

/** Maximum number of steps a second. A faster ramp has larger steps. */
const stepsPerSecond = 50;

/** Number of connections in each step, and the time between two steps. */
function ramp(fields: Fields) {
  if (fields.has("ramp") && typeof fields.raw("ramp") === "object") {
    const steps = fields.within("ramp", ["step", "every"]);
    if (!steps.has("every")) steps.fault("every", "the time between two steps");
    return {
      step: steps.number("step", 1, 1, connectionsMax, true),
      everyMs: steps.duration("every", 1_000, 1),
    };
  }
  const perSecond = fields.number("ramp", 500, 0.01, connectionsMax);
  const step = Math.max(1, Math.round(perSecond / stepsPerSecond));
  return { step, everyMs: (step / perSecond) * 1_000 };
}

type RoomSettings = Required<RoomPlan>;

function roomOf(topics: Fields): RoomSettings | undefined {
  if (!topics.has("room")) return undefined;
  if (!isRecord(topics.raw("room"))) {
    topics.fault("room", "{ views: false } if all clients see the same state, otherwise { views: true }");
    return { views: false, diffs: true };
  }

  const room = topics.within("room", ["views", "diffs"]);
  if (!room.has("views")) room.fault("views", "false if all clients see the same state, otherwise true");
  if (topics.flag("history", false))
    topics.fault("history", "false, because the clients of a room do not resume");
  return { views: room.flag("views", false), diffs: room.flag("diffs", true) };
}

function expectOf(publish: Fields, room: RoomSettings | undefined) {
  // A view can hide a change from a client, which then waits for it in vain.
  const inRoom = room?.views ? "reply" : "change";
  const usual = room === undefined ? "broadcast" : inRoom;

  const expect = publish.choice("expect", usual, ["broadcast", "reply", "none", "change"]);
  if (expect === "change" && room === undefined) {
    publish.fault("expect", "broadcast, reply or none (change needs topics.room)");
  }
  return expect;
}

/** `rate`: messages a second of all clients. */
function publish(fields: Fields, connections: number, room: RoomSettings | undefined) {
  const known = ["event", "rate", "thinkTime", "bytes", "arrivals", "expect", "echo", "payload"];
  const inner = fields.within("publish", known);
  if (inner.has("rate") === inner.has("thinkTime")) inner.fault("rate", "either a rate or a thinkTime");
  const thinkTimeMs = inner.has("thinkTime") ? inner.duration("thinkTime", secondsMax, 1) : undefined;
  const rate =
    thinkTimeMs === undefined ? inner.number("rate", 1, 0.001, rateMax) : (connections * 1_000) / thinkTimeMs;
  const bytes = inner.raw("bytes") ?? 120;
  const bounds = (Array.isArray(bytes) ? bytes : [bytes, bytes]).map(byteCount);
  const [min, max] = bounds;
  const isSize = (size: Reading | undefined): size is number =>
    typeof size === "number" && Number.isInteger(size) && size >= 0 && size <= bytesMax;
  const fits = bounds.length === 2 && isSize(min) && isSize(max) && min <= max;
  const expected = `a number of bytes up to ${bytesMax}, or [smallest, largest]`;
  if (!fits)
    inner.fault(
      "bytes",
      expected,
      bounds.find((size) => typeof size === "string"),
    );
  const expect = expectOf(inner, room);
  return {
    event: inner.text("event", "shout"),
    rate,
    ...(thinkTimeMs === undefined ? {} : { thinkTimeMs }),
    bytesMin: fits ? min : 0,
    bytesMax: fits ? max : 0,
    arrivals: inner.choice("arrivals", "even", ["even", "poisson"]),
    expect,
    echo: inner.flag("echo", true),
    payload: payloadOf(inner, expect === "broadcast"),
  };
}

function payloadOf(publish: Fields, needsStamp: boolean) {
  const payload = publish.json("payload", "{message}");

  const expected = placeholderFault(payload);
  if (expected !== undefined) publish.fault("payload", expected);
  if (needsStamp && !hasStamp(payload)) {
    const stamp = '{stamp} in a string that the server broadcasts, or the value "{message}"';
    publish.fault("payload", `${stamp} (to measure only replies, set publish.expect to "reply")`);
  }
  if (publish.has("bytes") && !hasMessage(payload)) {
    publish.fault(
      "bytes",
      'no size, because the payload has no "{message}" (use a string such as {text:100})',
    );
  }
  return payload;
}

/** A number of bytes. Undefined: a value of another type. */
function byteCount(size: unknown): Reading | undefined {
  if (typeof size !== "string") return typeof size === "number" ? size : undefined;
  const [, count, unit] = /^([\d.]+)\s*(k|m)b?$/i.exec(size.trim()) ?? [];
  if (count === undefined) return readNumber(size.replace(/\s*b(ytes)?\s*$/i, ""), true);
  const power = unit?.toLowerCase() === "k" ? 1 : 2;
  return `it can mean ${Number(count) * 1_000 ** power} or ${Number(count) * 1_024 ** power}`;
}

function hook(fields: Fields, index: number) {
  const kill = fields.has("kill") ? fields.number("kill", 2, 2, 4_194_304, true) : null;
  const run = fields.has("run") ? fields.text("run", "true") : null;
  if ((kill === null) === (run === null)) fields.fault("run", "either a command to run or a process to kill");
  const signal = fields.text("signal", "SIGKILL").replace(/^SIG/, "");
  return {
    atMs: fields.duration("at", 0),
    name: fields.text("name", run ?? `kill ${kill ?? index}`),
    run: run ?? `kill -s ${signal} ${kill}`,
    disruptive: fields.flag("disruptive", kill !== null),
  };
}

function sources(fields: Fields): string[] {
  return fields.texts("sources").flatMap((text) => {
    const addresses = sourceAddresses(text.trim());
    if (addresses === undefined) fields.fault("sources", "addresses, or ranges such as 127.0.0.2-127.0.0.9");
    return addresses ?? [];
  });
}

function asserts(fields: Fields): string[] {
  return fields.texts("assert").map((text) => {
    const assertion = parseAssertion(text);
    if (typeof assertion !== "string") return assertion.text;
    fields.fault("assert", assertion);
    return text;
  });
}

function search(fields: Fields) {
  const inner = fields.within("search", ["what", "bound", "from", "to", "runs"]);
  const bound = inner.text("bound", "lost == 0");
  const assertion = parseAssertion(bound);
  if (typeof assertion === "string") inner.fault("bound", assertion);
  const from = inner.number("from", 1, 1, connectionsMax);
  const to = inner.number("to", from, 1, connectionsMax);
  if (to < from) inner.fault("to", "at least the value of from");
  return {
    what: inner.choice("what", "connections", ["connections", "rate"]),
    bound,
    from,
    to,
    runs: inner.number("runs", 12, 1, 100, true),
  };
}
