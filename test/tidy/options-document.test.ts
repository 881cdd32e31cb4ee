import { describe, expect, it } from "vitest";
import { optionTables } from "../../src/options/option-tables.js";
import { sizeLimitsOf } from "../../src/rooms/limits/size-limits.js";
import { readText } from "./repository.js";

/** The tables of options, each with its defaults by name. */
function tablesOf(page: string): Map<string, string>[] {
  return [...page.matchAll(/^\| Option \| Default .+\n\|.+\n((?:\|.+\n)+)/gm)].map(([, table = ""]) => {
    const rows = [...table.matchAll(/^\| `(\w+)` \| (.*?) \|/gm)];
    return new Map(rows.map(([, name = "", value = ""]) => [name, value]));
  });
}

const shown = (value: unknown) =>
  typeof value === "number" ? value.toLocaleString("en-US") : `\`${value}\``;

describe("docs/options.md", () => {
  const tables = tablesOf(readText("docs/options.md"));

  it.each(Object.values(optionTables))("lists the options of the group '$group'", ({ defaults }) => {
    const names = Object.keys(defaults).join(", ");
    const table = tables.find((one) => [...one.keys()].join(", ") === names);
    if (table === undefined) expect.fail(`no table has exactly these options, in this order: ${names}`);

    for (const [name, value] of table) {
      const byDefault: unknown = Reflect.get(defaults, name);
      if (name !== "stateBytesMax" && ["number", "string", "boolean"].includes(typeof byDefault))
        expect(value.split(";")[0], name).toBe(shown(byDefault));
    }
  });

  it("gives both defaults of stateBytesMax, starting with the limit of a state", () => {
    const { stateBytesMax, outputBytesMax } = sizeLimitsOf(undefined);
    const cell = tables.find((table) => table.has("stateBytesMax"))?.get("stateBytesMax");

    expect(cell?.match(/\d[\d,]*/g)).toEqual([shown(stateBytesMax), shown(outputBytesMax)]);
  });
});
