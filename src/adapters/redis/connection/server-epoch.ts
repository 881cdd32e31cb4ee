import type { Cancel, Clock } from "../../../shared/clock.js";
import { isRefusedCommand } from "./redis-errors.js";
import type { RedisLink } from "./redis-link.js";

/**
 * Redis confirms a write before the disk or a replica has it. After a restart or a failover it can be in an earlier state, which looks
 * like any other. So the time between two such events has a name, the server epoch. One key has the current server epoch, and each
 * stream has the one in which it was last used. If they differ, the stream gets a gap. Keys, stored fields and scripts call the server
 * epoch `era`; the `epoch` that they store is that of a topic's positions.
 *
 * This script decides whether a new epoch begins, and returns the current one. The first epoch is the empty string, which is also that
 * of streams from releases without server epochs. A node whose link has stayed with one server passes no `witnesses` and no `knownEra`.
 */
const source = `
local key = KEYS[1]
local newEra, server, witnesses, knownEra, confirmedAgoMs = unpack(ARGV)
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local era, lastServer, since = unpack(redis.call('HMGET', key, 'era', 'server', 'since'))

local function hasRestarted()
  if server ~= '' and lastServer ~= '' then return server ~= lastServer end
  if witnesses == '' then return false end
  -- Subscriptions end with their server. If a node is still subscribed, the server has run since that node checked it.
  local count = redis.pcall('PUBSUB', 'NUMSUB', witnesses)
  return (count[2] or 0) == 0
end

-- A replaced primary can go on confirming messages after the clients of the new one were told.
local function hasWrittenElsewhere()
  return knownEra and knownEra ~= era and confirmedAgoMs ~= '' and now - since > tonumber(confirmedAgoMs)
end

local function begin(run, name)
  -- After a first write that needs no memory, Redis lets a script continue without memory.
  run('DEL', key)
  run('HSET', key, 'era', name, 'server', server, 'since', now)
  return name
end

if not era and not knownEra then return begin(redis.pcall, '') end
if not era or hasRestarted() or hasWrittenElsewhere() then return begin(redis.call, newEra) end
if lastServer == '' and server ~= '' then redis.pcall('HSET', key, 'server', server) end
return era`;

/** The fields of `INFO` that change when a server restarts, and when a replica becomes the primary. */
const identityFields = /^(?:run_id|master_replid2):(\S+)/gm;

/** Identifies the current start of the server. Empty if the server does not say. */
async function identityOf(link: RedisLink): Promise<string> {
  try {
    const sections = await Promise.all(["server", "replication"].map((name) => link.command(["INFO", name])));
    const info = sections.join("\n");
    return info.includes("run_id:")
      ? [...info.matchAll(identityFields)].map(([, value]) => value).join(" ")
      : "";
  } catch (error) {
    if (isRefusedCommand(error)) return "";
    throw error;
  }
}

interface ServerEpochParts {
  /** The key of the server epoch. It is also the channel of the nodes that have checked the server. */
  readonly key: string;
  readonly clock: Clock;
  readonly createName: () => string;
  /** `timing.idlePeriodMs` of the engine. */
  readonly idlePeriodMs: number;
}

/** How often a node asks whether the server behind its link is still the same. */
const CHECK_MS = 5_000;
/** With `idlePeriodMs`, a node that has written nothing asks only after this number of such periods. */
const CHECK_IDLE_PERIODS = 5;

/** Begins a new epoch, although the server has not restarted. */
export async function beginServerEpoch(link: RedisLink, key: string, name: string): Promise<void> {
  const [seconds] = [await link.command(["TIME"])].flat();
  const sinceMs = String(Number(String(seconds)) * 1_000);

  await link.command(["HSET", key, "era", name, "server", await identityOf(link), "since", sinceMs]);
}

/** Notices that Redis may have gone back in time. */
export class ServerEpoch {
  readonly #parts: ServerEpochParts;
  /** The result of the last check. */
  #known: { readonly epoch: string; readonly server: string } | undefined;
  #confirmedAtMs: number | undefined;
  /** Time until an idle node checks the server. */
  #untilCheckMs = 0;

  constructor(parts: ServerEpochParts) {
    this.#parts = parts;
  }

  /** Redis has confirmed a write of this node. */
  onConfirmed(): void {
    this.#confirmedAtMs = this.#parts.clock.monotonic();
    this.#untilCheckMs = 0;
  }

  /** Calls `check` whenever it is time for `checkAgain`. */
  whenCheckIsDue(check: () => void): Cancel {
    const { clock, idlePeriodMs } = this.#parts;

    return clock.every(CHECK_MS, () => {
      this.#untilCheckMs -= CHECK_MS;
      if (this.#untilCheckMs > 0) return;

      this.#untilCheckMs = CHECK_IDLE_PERIODS * idlePeriodMs;
      check();
    });
  }

  /** Call it before a new link reads or writes a stream. Returns whether the epoch has changed. */
  async checkNewLink(link: RedisLink): Promise<boolean> {
    const hasChanged = await this.#check(link, await identityOf(link), true);
    await link.subscribe([this.#parts.key]);
    return hasChanged;
  }

  /** A proxy can keep a link open while the server behind it is replaced. Returns whether the epoch has changed. */
  async checkAgain(link: RedisLink): Promise<boolean> {
    const server = await identityOf(link);
    return this.#check(link, server, server !== this.#known?.server);
  }

  async #check(link: RedisLink, server: string, mayBeAnotherServer: boolean): Promise<boolean> {
    const { key, createName, clock } = this.#parts;
    const before = this.#known;

    const witnesses = mayBeAnotherServer ? key : "";
    const confirmedAgoMs =
      this.#confirmedAtMs === undefined ? "" : String(clock.monotonic() - this.#confirmedAtMs);
    const memory = mayBeAnotherServer && before !== undefined ? [before.epoch, confirmedAgoMs] : [];
    const epoch = String(
      await link.command(["EVAL", source, "1", key, createName(), server, witnesses, ...memory]),
    );

    this.#known = { epoch, server };
    return before !== undefined && before.epoch !== epoch;
  }
}
