import { createHash } from "node:crypto";
import { gapIdPrefix, tombstoneIdPrefix } from "../../../history/log/gaps.js";
import { withoutRoom } from "../../../history/room-label.js";
import {
  type Confirmation,
  decodeEntry,
  positionMs,
  type StreamPage,
} from "../../../history/stored/stream-link.js";
import { type HistoryLimits, idsPerMessage } from "../../../options/history-limits.js";
import { reasonOf } from "../../../shared/connect-error.js";
import { SimurghError } from "../../../shared/errors.js";
import { publisherBytes, type RedisLink } from "../connection/redis-link.js";

/** Messages of one reply. Redis serves no other client while it collects them. */
const pageMessages = 2_000;

/**
 * Appends a message if `id` is given, and otherwise returns those after an offset. Three keys belong to a topic: its
 * messages, the position of the last one, and the ids of its pushes. Each message has its own `epoch`, so a position is
 * unknown to a server that has lost the message. The last position outlives the messages: a quiet topic has no gap.
 *
 * Nodes of other releases run their own script on the same keys, so the format of the keys MUST stay.
 */
const source = `
local log, last, ids, eraKey = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local newEpoch, after, ttlMs, messagesMax, bytesMax, positionMs, idsMax, id, labelledId, data = unpack(ARGV)

-- Reading also works while Redis refuses to write.
local write = id and redis.call or redis.pcall

local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local era = redis.call('HGET', eraKey, 'era') or ''
local epoch, offset, idsUntil, streamEra = unpack(redis.call('HMGET', last, 'epoch', 'offset', 'idsUntil', 'era'))

local function append(entryId, entryData)
  local number = redis.call('HINCRBY', last, 'offset', 1)
  local bytesBefore = redis.call('HINCRBY', last, 'bytes', #entryData) - #entryData
  local entry = epoch .. ' ' .. newEpoch .. ' ' .. number .. ' ' .. #entryId .. ' ' .. entryId .. entryData
  epoch, offset = newEpoch, tostring(number)

  redis.call('HSET', last, 'epoch', epoch)
  redis.call('XADD', log, 'MAXLEN', messagesMax, number .. '-1', 'at', now, 'before', bytesBefore, 'entry', entry)
  redis.call('PEXPIRE', log, ttlMs)
  redis.call('PUBLISH', log, '${" ".repeat(publisherBytes)}' .. entry)
end

-- Returns false for a push that is repeated.
local function rememberId()
  if redis.call('ZADD', ids, 'NX', now, id) == 0 then return false end
  redis.call('ZREMRANGEBYSCORE', ids, '-inf', now - ttlMs)
  redis.call('ZREMRANGEBYRANK', ids, 0, -idsMax - 1)
  redis.call('PEXPIRE', ids, ttlMs)
  redis.call('HSET', last, 'idsUntil', now + ttlMs)
  return true
end

local function removeOldEntries()
  local bytes = redis.call('HGET', last, 'bytes') or 0
  while true do
    local oldest = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
    if not oldest then return end
    local at, bytesBefore = oldest[2][2], oldest[2][4]
    if now - at <= tonumber(ttlMs) and bytes - bytesBefore <= tonumber(bytesMax) then return end
    local isRefused = type(write('XDEL', log, oldest[1])) == 'table'
    if isRefused then return end
  end
end

-- Redis can evict each key. Without the ids, a repeated push would be broadcast twice, so the topic begins anew.
local hasLostIds = id and now < tonumber(idsUntil or 0) and redis.call('EXISTS', ids) == 0
if not epoch or hasLostIds then
  epoch, offset = newEpoch, '0'
  write('HSET', last, 'epoch', epoch, 'offset', 0, 'bytes', 0, 'idsUntil', 0, 'era', era)
  write('DEL', log)
elseif (streamEra or '') ~= era then
  -- After a first write that needs no memory, Redis lets a script continue without memory.
  redis.call('PEXPIRE', last, positionMs)
  append('${gapIdPrefix}' .. newEpoch, '')
  redis.call('HSET', last, 'era', era)
end

-- The ids stay, so that a repeated push does not bring its message back.
local isErasure = data == '' and string.find(id, '${tombstoneIdPrefix}', 1, true) == 1
if isErasure and not redis.call('ZSCORE', ids, id) then redis.call('DEL', log) end

local isNew = id and rememberId()
if isNew then append(labelledId, data) end

removeOldEntries()
write('PEXPIRE', last, positionMs)

local result = { epoch, offset, isNew and 'new' or '' }
if not id then
  for _, found in ipairs(redis.call('XRANGE', log, after + 1, '+', 'COUNT', ${pageMessages})) do table.insert(result, found[2][6]) end
end
return result`;

const hash = createHash("sha1").update(source).digest("hex");

/** Whether the servers have a part of the keys each. */
export function isClusterError(error: unknown): boolean {
  return reasonOf(error).startsWith("CROSSSLOT");
}

/** Missing permissions or commands, which a retry does not solve. */
const isDenied = /^NOPERM|ACL failure|unknown command/i;

interface ScriptSettings {
  /** Begins the names of all streams. */
  readonly prefix: string;
  readonly serverEpochKey: string;
  readonly limits: HistoryLimits;
  readonly createEpoch: () => string;
}

/** Reads and writes streams. Each call is one atomic step of Redis. */
export class StreamScript {
  readonly #settings: ScriptSettings;
  readonly #limitArguments: readonly string[];

  constructor(settings: ScriptSettings) {
    const { ttlMs, messages, topicBytes } = settings.limits;
    const positionKeptMs = Math.max(positionMs, 2 * ttlMs);

    this.#settings = settings;
    this.#limitArguments = [ttlMs, messages, topicBytes, positionKeptMs, messages * idsPerMessage].map(
      String,
    );
  }

  /** Prepares a link, and tries the script. Rejects with `engine_refused` if the server does not allow it. */
  async load(link: RedisLink): Promise<void> {
    try {
      await link.command(["SCRIPT", "LOAD", source]);
      await this.#run(link, this.#settings.prefix, 0);
    } catch (error) {
      const reason = reasonOf(error);
      if (!isDenied.test(reason) && !isClusterError(error)) throw error;

      throw new SimurghError("engine_refused", `history needs permission for scripts: ${reason}`, {
        cause: error,
      });
    }
  }

  /** Appends a message, unless the stream has its id. */
  async append(link: RedisLink, stream: string, id: string, data: Buffer): Promise<Confirmation> {
    const { last, isNew } = await this.#run(link, stream, 0, [withoutRoom(id), id, data]);
    return { position: last, isNew };
  }

  /** Reads all entries after an offset. */
  async read(link: RedisLink, stream: string, after: number): Promise<StreamPage> {
    const first = await this.#run(link, stream, after);
    const entries = [...first.entries];

    let page = first;
    while (page.entries.length === pageMessages) {
      const end = entries.at(-1)?.at;
      page = await this.#run(link, stream, end?.offset ?? after);
      // Redis has lost or dropped what follows. The caller notices it when the next message arrives.
      if (page.entries[0]?.before !== end?.epoch) break;
      entries.push(...page.entries);
    }

    return { last: first.last, entries };
  }

  async #run(
    link: RedisLink,
    stream: string,
    after: number,
    message: readonly [] | readonly [id: string, labelledId: string, data: Buffer] = [],
  ): Promise<StreamPage & Pick<Confirmation, "isNew">> {
    const { serverEpochKey, createEpoch } = this.#settings;
    // No name has a dot, so these keys belong to one topic.
    const keys = [stream, `${stream}.last`, `${stream}.ids`, serverEpochKey];
    const values = [createEpoch(), String(after), ...this.#limitArguments, ...message];

    const reply = await link.command(["EVALSHA", hash, String(keys.length), ...keys, ...values]);

    // The script returns strings only: a position, whether it has appended, then entries.
    const [epoch = "", offset = "", appended = "", ...entries] = reply as Buffer[];
    const last = { epoch: String(epoch), offset: Number(offset) };
    return { last, isNew: appended.length > 0, entries: entries.map(decodeEntry) };
  }
}
