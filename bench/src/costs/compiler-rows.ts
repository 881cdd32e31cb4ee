/** The rows that measure what `tsc` needs for each channel of an application. */

import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ROOT } from "../last-release.js";
import type { Row, Trial } from "./row.js";

const TSC = join(ROOT, "node_modules/typescript/bin/tsc");

const OPTIONS = {
  strict: true,
  module: "nodenext",
  target: "es2023",
  skipLibCheck: true,
  noEmit: true,
  types: ["node"],
};

/** Each channel has types of its own, and both the server and a page use it. */
function channelText(id: number): string {
  return `
const channel${id} = channel<{ said${id}: { text: string; at${id}: number } }, { name: string }>()
  .state(() => ({ count${id}: 0, items: [{ id: "", text${id}: "" }] }))
  .join(z.object({ since${id}: z.number() }), (ch) => ({ you${id}: ch.assigns.name }))
  .on("say${id}", z.object({ text: z.string() }), (ch, { text }) => ch.broadcast("said${id}", { text, at${id}: 1 }))
  .action("add${id}", z.object({ by${id}: z.number() }), (room, { by${id} }) => ({ count: (room.state.count${id} += by${id}) }))
  .action("reset${id}", (room) => void (room.state.count${id} = 0));

export async function use${id}() {
  await endpoint.broadcast("topic${id}:a", "said${id}", { text: "", at${id}: 1 });
  await endpoint.room("topic${id}:a").call("add${id}", { by${id}: 1 }, { assigns: { name: "" } });

  const handle = client.channel("topic${id}:a");
  handle.on("said${id}", ({ at${id} }) => at${id}.toFixed());
  const { you${id} } = await handle.join({ since${id}: 0 });
  await handle.push("say${id}", { text: you${id} });
  const { count } = await handle.push("add${id}", { by${id}: 1 });
  return count + (handle.state?.count${id} ?? 0);
}`;
}

function appText(folder: string, count: number): string {
  const ids = Array.from({ length: count }, (_, id) => id);

  return `
import { channel, createEndpoint, socket } from ${JSON.stringify(join(folder, "dist/index.js"))};
import { connect } from ${JSON.stringify(join(folder, "dist/client.js"))};
import { z } from "zod";
${ids.map(channelText).join("\n")}

const app = socket({ connect: () => ({ name: "" }) })
${ids.map((id) => `  .channel("topic${id}:*", channel${id})`).join("\n")};

const endpoint = createEndpoint({ sockets: { "/socket": app } });
const client = connect<typeof app>("/socket");
`;
}

/** `label` begins a line of `--extendedDiagnostics`. */
function compilerRow(label: string, scale: number, row: Pick<Row, "title" | "unit" | "rounds">): Row {
  async function prepare(folder: string): Promise<Trial> {
    // Inside the repository, where the application finds its packages.
    mkdirSync(join(ROOT, ".simurgh"), { recursive: true });
    const project = mkdtempSync(join(ROOT, ".simurgh", "costs-"));
    writeFileSync(join(project, "tsconfig.json"), JSON.stringify({ compilerOptions: OPTIONS }));

    function costOf(count: number): number {
      writeFileSync(join(project, "app.mts"), appText(folder, count));
      const args = [TSC, "-p", project, "--extendedDiagnostics", "--singleThreaded"];
      const output = execFileSync(process.execPath, args, { encoding: "utf8" });

      return Number(output.match(new RegExp(`^${label}: +([\\d.]+)`, "m"))?.[1]) * scale;
    }

    return {
      // The first channel also pays for the types of the libraries, so it's left out.
      async round() {
        const first = costOf(1);
        return { base: (costOf(10) - first) / 9, grown: (costOf(40) - first) / 39 };
      },
      stop: async () => rmSync(project, { recursive: true }),
    };
  }

  return { ...row, name: "tsc", aim: 1.3, warmUpRounds: 0, prepare };
}

export const COMPILER_ROWS: readonly Row[] = [
  compilerRow("Instantiations", 1, {
    title: "`tsc`, each of 10 → 40 channels",
    unit: "instantiations",
    rounds: 1,
  }),
  compilerRow("Check time", 1_000, { title: "`tsc`, each of 10 → 40 channels", unit: "ms", rounds: 3 }),
];
