import { randomUUID } from "node:crypto";
import fs, { mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { syncBuiltinESMExports } from "node:module";
import { join, relative } from "node:path";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { watchFolder } from "../../src/cli/dev/watch.js";
import { noteSkip } from "../support/skips.js";
import { newStoreFolder } from "../support/stores/room-stores.js";
import { until } from "../support/wait.js";

async function watchProject(root = newStoreFolder()) {
  for (const folder of ["web", "data"]) mkdirSync(join(root, folder));
  for (const file of ["server.ts", "web/page.ts"]) writeFileSync(join(root, file), "");

  const reported = new Set<string>();
  const watching = new AbortController();
  onTestFinished(() => watching.abort());
  watchFolder(root, watching.signal, (path) => reported.add(relative(root, path).replaceAll("\\", "/")));

  /** The reports since the last call. Those of earlier changes arrive before that of a new marker. */
  async function takeReports(): Promise<string[]> {
    const marker = `web/marker-${randomUUID()}.ts`;
    await until(() => {
      writeFileSync(join(root, marker), "");
      return reported.has(marker);
    }, "the marker is reported");

    const names = [...reported].filter((name) => !name.includes("marker"));
    reported.clear();
    return names;
  }

  // macOS also reports what has happened just before.
  await takeReports();
  return { root, takeReports };
}

describe("the watcher of simurgh dev", () => {
  it("reports a source file that is saved", async () => {
    const { root, takeReports } = await watchProject();

    writeFileSync(join(root, "web/page.ts"), "changed");

    expect(await takeReports()).toEqual(["web/page.ts"]);
  });

  it("reports nothing if a source file is read, or another file beside it is written", async () => {
    const { root, takeReports } = await watchProject();

    readFileSync(join(root, "web/page.ts"));
    writeFileSync(join(root, "web/notes.txt"), "no source");

    expect(await takeReports()).toEqual([]);
  });

  // A link stands in for a short name of Windows: both are another path to the same folder.
  it("watches the real folders, and reports files by the path that it was given", async ({ skip }) => {
    const real = realpathSync.native(newStoreFolder());
    const link = join(newStoreFolder(), "LINK~1");
    try {
      symlinkSync(real, link, "junction");
    } catch (error) {
      if (!(error instanceof Error && "code" in error && error.code === "ENOTSUP")) throw error;
      noteSkip("this system has no junctions, as under Wine");
      skip();
    }

    const watch = vi.spyOn(fs, "watch");
    syncBuiltinESMExports();
    onTestFinished(() => {
      watch.mockRestore();
      syncBuiltinESMExports();
    });
    const { takeReports } = await watchProject(link);

    writeFileSync(join(real, "web/page.ts"), "changed");

    expect(await takeReports()).toEqual(["web/page.ts"]);
    expect(watch.mock.calls.map(([path]) => path).sort()).toEqual([
      real,
      join(real, "data"),
      join(real, "web"),
    ]);
  });

  it("watches a drive whose paths cannot be resolved", async () => {
    const resolve = vi.spyOn(realpathSync, "native").mockImplementation(() => {
      throw Object.assign(new Error("illegal operation on a directory"), { code: "EISDIR" });
    });
    onTestFinished(() => resolve.mockRestore());
    const { root, takeReports } = await watchProject();

    writeFileSync(join(root, "web/page.ts"), "changed");

    expect(await takeReports()).toEqual(["web/page.ts"]);
  });

  it("reports a folder that is gone before it is watched", () => {
    const missing = join(newStoreFolder(), "missing");
    const onChange = vi.fn();

    watchFolder(missing, new AbortController().signal, onChange);

    expect(onChange.mock.calls).toEqual([[missing]]);
  });

  it("keeps running when a folder is deleted", async () => {
    const { root, takeReports } = await watchProject();

    rmSync(join(root, "data"), { recursive: true });

    expect(await takeReports()).toEqual([]);
  });
});
