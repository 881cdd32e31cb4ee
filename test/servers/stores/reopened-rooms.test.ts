/** A room that loads what the last one saves sees every confirmed edit. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { lastRelease } from "../../support/releases/releases.js";
import { startListNode } from "../../support/rooms/list-node.js";
import { until } from "../../support/wait.js";

it.each(["this one", lastRelease])(
  "a list waits for the save that a node of %s has left",
  async (version) => {
    const folder = mkdtempSync(join(tmpdir(), "simurgh-lists-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    const row = join(folder, "row");
    const options = { store: "files", address: join(folder, "store"), row };
    writeFileSync(row, "[]");
    writeFileSync(`${row}.locked`, "");

    const first = await startListNode({ ...options, version });
    expect(await first.call("list", "add", "Ann")).toMatchObject({ status: "ok" });
    await first.call("list", "close");
    await first.program.line("saving");
    await first.end("SIGTERM");

    const second = await startListNode({ ...options, version: "this one" });
    let isAnswered = false;
    const bobsEdit = second.call("list", "add", "Bob").finally(() => {
      isAnswered = true;
    });
    const { program } = second;
    await until(
      () => isAnswered || /final task.*save/.test(program.stdout + program.stderr),
      "a logged wait",
    );
    rmSync(`${row}.locked`);

    expect(await bobsEdit).toMatchObject({ status: "ok" });
    expect((await second.show("list")).state).toEqual({ items: ["Ann", "Bob"] });
  },
);
