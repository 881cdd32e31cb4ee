import { createHash, randomUUID } from "node:crypto";
import { type ActionReply, channel } from "simurgh";
import { z } from "zod";

/** The lobby lists only the newest tables. Players can still join an older one by its code. */
export const tablesMax = 20;
export const resultsMax = 5;

const listing = z.object({ code: z.string(), host: z.string() });
const result = z.object({ winner: z.string(), loser: z.string(), isForfeit: z.boolean(), atMs: z.number() });
const report = z.object({ code: z.string(), result: result.optional() });

/** Says that a table is no longer open. It has a result if the game is over. */
export type Report = z.infer<typeof report>;

/** Both lists have the newest entry first. */
export interface Lobby {
  tables: z.infer<typeof listing>[];
  results: (z.infer<typeof result> & { code: string })[];
}

const codeOf = (key: string) => createHash("sha256").update(key).digest("hex").slice(0, 6).toUpperCase();

export function createLobby(openTable: (code: string, callId: string) => Promise<ActionReply<void>>) {
  return (
    channel<object, { name: string }>()
      .state((): Lobby => ({ tables: [], results: [] }), { idleMs: 86_400_000 })
      .internalAction("list", listing, ({ state }, table) => {
        state.tables = [table, ...state.tables].slice(0, tablesMax);
        return { code: table.code };
      })
      // A task runs at least once. A repeated report changes nothing: its result is in the list, or is too old for it.
      .internalAction("report", report, ({ state }, { code, result }) => {
        state.tables = state.tables.filter((table) => table.code !== code);
        if (!result || state.results.some((known) => known.code === code)) return;

        const results = [...state.results, { code, ...result }];
        state.results = results.sort((a, b) => b.atMs - a.atMs).slice(0, resultsMax);
      })
      .on("create", async (ch) => {
        // If the client repeats its push after a lost connection, the same key leads to the same table.
        const key = ch.pushKey ?? randomUUID();
        const code = codeOf(key);

        const opened = await openTable(code, key);
        if (opened.status !== "ok") return opened;

        return ch.call("list", { code, host: ch.assigns.name });
      })
  );
}
