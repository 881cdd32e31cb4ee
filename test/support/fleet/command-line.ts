import { readdirSync } from "node:fs";
import { join } from "node:path";
import { Command } from "commander";
import { root } from "../package/installed-package.js";

/** The words of the commands in a shell script. */
export function commandsIn(script: string): string[][] {
  const lines = script.replaceAll("\\\n", "").split("\n");
  return lines.map((line) => {
    const words = line.replace(/(^| )[#<>|&].*/, "").match(/(?:"[^"]*"|'[^']*'|[^\s'"])+/g) ?? [];
    return words.map((word) => word.replaceAll(/["']/g, "")).filter((word) => word !== "npx");
  });
}

/** Returns the `simurgh` command with all options, but without its actions. */
export async function commandLine(): Promise<Command> {
  const program = new Command("simurgh").exitOverride();
  const folder = join(root, "src/cli/commands");
  for (const file of readdirSync(folder).filter((name) => name.endsWith(".ts"))) {
    for (const [name, add] of Object.entries(await import(join(folder, file))))
      if (name.startsWith("add") && typeof add === "function") add(program);
  }
  const removeActions = (command: Command) => {
    command.exitOverride().configureOutput({ writeErr: () => {} });
    if (command.commands.length === 0) command.action(() => {});
    command.commands.forEach(removeActions);
  };
  removeActions(program);
  return program;
}
