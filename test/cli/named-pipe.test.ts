import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { NamedPipe } from "../../src/cli/control/named-pipe.js";
import { newStoreFolder } from "../support/stores/room-stores.js";

const request = '{"command":"deploy","context":{"env":{"SIMURGH_SECRET":"a secret"}}}';

async function publish() {
  const file = join(newStoreFolder(), "control.json");
  const ofFleet = NamedPipe.create(file);
  await ofFleet.publish();
  return { file, ofFleet, ofCommand: await NamedPipe.find(file) };
}

describe("the named pipe of a fleet", () => {
  it("takes a request from a command that can read its file", async () => {
    const { ofFleet, ofCommand } = await publish();

    expect(ofCommand.socketPath).toBe(ofFleet.socketPath);
    expect(ofFleet.decode(ofCommand.encode(request))).toBe(request);
  });

  it("refuses a request from anybody else", async () => {
    const [{ ofFleet }, other] = [await publish(), await publish()];

    for (const body of [Buffer.from(request), Buffer.alloc(0), other.ofCommand.encode(request)])
      expect(() => ofFleet.decode(body)).toThrow("only the user who started this fleet");
  });

  it("is not used after its fleet has died", async () => {
    const { file } = await publish();
    const { pid } = spawnSync(process.execPath, ["--version"]);
    writeFileSync(file, JSON.stringify({ ...JSON.parse(readFileSync(file, "utf8")), pid }));

    await expect(NamedPipe.find(file)).rejects.toThrow("has exited");
  });

  it("shows no secret to a program that has taken its name", async () => {
    const { ofCommand } = await publish();

    expect(ofCommand.encode(request).includes("a secret")).toBe(false);
  });
});
