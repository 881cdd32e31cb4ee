#!/usr/bin/env node
import { relative } from "node:path";
import { parseArgs } from "node:util";
import { createProject } from "./create-project.js";

const help = `Creates a shared poll with Simurgh, as a starting point for your application.

Usage: npm create simurgh <folder> [-- <options>]
       npm run create <folder> [-- <options>]    in a clone of the repository

Options:
  --no-react   create the page without React
  --help       show this text

The project installs simurgh from the clone, from simurgh-*.tgz in the current folder, or else from npm.`;

function main(): void {
  const { values, positionals } = parseArgs({
    options: {
      react: { type: "boolean", default: true },
      help: { type: "boolean" },
    },
    allowPositionals: true,
    allowNegative: true,
  });
  if (values.help) {
    console.log(help);
    return;
  }

  const [name, ...others] = positionals;
  if (name === undefined || others.length > 0) {
    throw new Error("name one folder for the project, such as: npm create simurgh my-app");
  }
  const folder = createProject(name, values.react);
  const path = relative("", folder) || ".";
  console.log(`Created ${folder}. Next:

  cd ${path.includes(" ") ? `"${path}"` : path}
  npm install
  npm run dev`);
}

try {
  main();
} catch (error) {
  console.error(`error: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
