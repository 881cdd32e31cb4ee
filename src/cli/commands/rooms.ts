import { Argument, type Command } from "commander";
import { hostWithoutNode } from "../../edges/servers/host-without-node.js";
import { systemRandom } from "../../edges/system/random.js";
import { SimurghError } from "../../runtime/errors.js";
import { Pacer } from "../../runtime/pacer.js";
import { Ids } from "../../runtime/rooms/room-context.js";
import { readFormat } from "../../runtime/rooms/store/store-format.js";
import { switchFormat } from "../../runtime/rooms/store/switch-format.js";
import { createStore } from "../store.js";
import { type StoreOptions, withStoreOptions } from "./restored.js";

const help = `
It reads the address of the store from the same variable as "simurgh node". The nodes can keep running.

Example:
  DATABASE_URL=postgresql://… simurgh rooms format 2 --store postgres`;

export function addRooms(program: Command): void {
  const format = program
    .command("rooms")
    .summary("work on the rooms in a store")
    .command("format")
    .summary("show or switch the format of large rooms")
    .description(
      "Shows or switches the format of large rooms. Format 2 stores only their changes. Simurgh 0.3.0 needs format 1.",
    )
    .addArgument(new Argument("[format]", "the format to switch to").choices(["1", "2"]))
    .addHelpText("after", help);

  withStoreOptions(format).action(async (wanted: string | undefined, options: StoreOptions) => {
    process.stdout.write(`${await showOrSwitch(wanted, options)}\n`);
  });
}

async function showOrSwitch(
  wanted: string | undefined,
  { store: choice, prefix, schema }: StoreOptions,
): Promise<string> {
  const { clock } = hostWithoutNode;
  const context = { clock, ids: new Ids(systemRandom), pacer: new Pacer(clock) };
  const store = await createStore(choice, { prefix, schema, createTables: false }).rooms(hostWithoutNode);

  try {
    // The nodes of this release leave a setting in a store that they have used. So a wrong address or prefix is no success.
    const setting = await readFormat(store);
    if (setting === undefined) {
      throw new SimurghError(
        "store_unusable",
        "no node of this release has used the rooms of this store: deploy first, and use the address and the prefix of the nodes",
      );
    }
    if (wanted === undefined) return `the store ${choice} has format ${setting.value.roomFormat}`;

    const rewritten = await switchFormat(store, wanted === "1" ? 1 : 2, context);
    return `the store ${choice} has format ${wanted} now${wanted === "1" ? `; rooms rewritten: ${rewritten}` : ""}`;
  } finally {
    await store.close();
  }
}
