/** The changelog's upgrade steps, as edits of the last release's programs. Everything else must work unchanged. A new release empties the list. */

import type { Files } from "./released-files.js";

interface UpgradeStep {
  /** As the changelog spells it. */
  readonly name: string;
  readonly paths: RegExp;
  /** The text that the step deletes. */
  readonly removed: RegExp;
}

export const upgradeSteps: readonly UpgradeStep[] = [
  { name: "simurgh rooms format", paths: /^names\/commands/, removed: /^simurgh rooms format.*\n/gm },
  { name: "--io-uring", paths: /^names\/commands/, removed: / --io-uring/g },
  { name: "simurgh/io-uring", paths: /^names\/simurgh-io-uring/, removed: /.+/gs },
  { name: "sendBatch", paths: /^names\/simurgh\./, removed: / \| "sendBatch"/g },
  { name: "isNew", paths: /^names\/simurgh\./, removed: / \| "isNew"/g },
  {
    name: "handoverMark",
    paths: /^names\/simurgh\./,
    removed:
      / type HandoverMark,| {2}Has<released\.HandoverMark\b.*\n|"handoverMark" \| "has" \| "isReady" \| |"isUnused" \| "keeps" \| "keepsTopic" \| /g,
  },
  {
    name: "Room",
    paths: /^names\/simurgh-(bindings|react|svelte|vue)/,
    removed: / type Room,| {2}Has<released\.Room\b.*\n/g,
  },
  { name: "history", paths: /^names\/simurgh-client/, removed: / history,|"history" \| (?="longPoll)/g },
  { name: "history", paths: /^examples\/chat\/src\/web\/connection/, removed: /, history(?= })|history, /g },
];

/** Throws if a step changes nothing. */
export function upgraded(programs: Files): Files {
  const files = { ...programs };

  for (const { name, paths, removed } of upgradeSteps) {
    const changed = Object.entries(files).filter(([path, text]) => paths.test(path) && text.match(removed));
    if (changed.length === 0) throw new Error(`no program needs the step for ${name}`);

    for (const [path, text] of changed) files[path] = text.replace(removed, "");
  }
  return files;
}
