import { once } from "node:events";
import { mkdtemp, rm, stat, symlink, writeFile } from "node:fs/promises";
import { createServer, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { findAddress, newAddress } from "../../src/cli/control/address.js";
import { requestFleet } from "../../src/cli/control/client.js";
import {
  controlPath,
  FOLDER_VARIABLE,
  fleetFolder,
  makeFleetFolder,
  removeFleetFolder,
} from "../../src/cli/control/folder.js";
import { type ControlServer, startControl } from "../../src/cli/control/server.js";
import { SimurghError } from "../../src/shared/errors.js";
import { freePort } from "../support/http.js";
import { onWindows, outsideWindows } from "../support/skips.js";
import { until } from "../support/wait.js";

const lacksUnixSockets = onWindows("Windows has a named pipe instead of a socket with permissions");

describe("the control socket of a fleet", () => {
  const toFree: (() => unknown)[] = [];
  const temporary = process.env[FOLDER_VARIABLE];
  let port = 0;
  beforeEach(async () => {
    // The temporary folder of macOS leaves room for only a short name in the path of a socket.
    const folder = await mkdtemp(join(tmpdir(), "s-"));
    process.env[FOLDER_VARIABLE] = folder;
    port = await freePort();
    await makeFleetFolder(fleetFolder(port));
    toFree.push(() => rm(folder, { recursive: true }));
  });
  afterEach(async () => {
    for (const free of toFree.splice(0).reverse()) await free();
    if (temporary === undefined) delete process.env[FOLDER_VARIABLE];
    else process.env[FOLDER_VARIABLE] = temporary;
  });
  const start = async (handler = async (): Promise<unknown> => ["a node"]): Promise<ControlServer> => {
    const control = await startControl(controlPath(port), handler);
    toFree.push(() => control.close());
    return control;
  };
  const ask = () => requestFleet(port, { command: "nodes" });
  test("is created again when its folder was deleted", async () => {
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    toFree.push(() => vi.useRealTimers());
    await start();
    await rm(fleetFolder(port), { recursive: true });
    await expect(ask()).rejects.toMatchObject({ code: "fleet_not_found" });
    vi.advanceTimersByTime(5_000);
    await until(async () => (await ask()) !== undefined, "the control socket responds");
  });

  test.skipIf(lacksUnixSockets)("is refused in a folder whose path is too long for a socket", () => {
    process.env.TMPDIR = join(tmpdir(), "x".repeat(80));
    expect(() => controlPath(port)).toThrow("is too long for a socket; set TMPDIR");
  });

  test.skipIf(lacksUnixSockets)("responds to requests, and only its owner can access it", async () => {
    await start();
    expect(await ask()).toEqual(["a node"]);
    expect((await stat(fleetFolder(port))).mode & 0o777).toBe(0o700);
    expect((await stat(controlPath(port))).mode & 0o777).toBe(0o600);
  });

  test.skipIf(outsideWindows())("runs no request without the key of its pipe", async () => {
    const handler = vi.fn();
    await start(handler);
    const { socketPath } = await findAddress(controlPath(port));

    const [response] = await once(
      request({ socketPath, method: "POST" }).end('{"command":"nodes"}'),
      "response",
    );

    expect(await text(response)).toContain("only the user who started this fleet");
    expect(handler).not.toHaveBeenCalled();
  });

  test("sends progress lines and the code of an error", async () => {
    const control = await startControl(controlPath(port), async (_request, progress) => {
      progress("half done");
      throw new SimurghError("drain_failed", "it died");
    });
    toFree.push(() => control.close());
    const lines: string[] = [];
    const answer = requestFleet(port, { command: "nodes" }, (line) => lines.push(line));
    await expect(answer).rejects.toMatchObject({ code: "drain_failed", message: "drain_failed: it died" });
    expect(lines).toEqual(["half done"]);
  });

  test("sends the message of an error", async () => {
    await start(async () => {
      throw new Error("no memory left");
    });
    await expect(ask()).rejects.toMatchObject({
      code: "control_failed",
      message: expect.stringContaining("no memory left"),
    });
  });

  test("rejects a second fleet on the same port", async () => {
    await start();
    await expect(start()).rejects.toMatchObject({ code: "fleet_port_taken" });
    expect(await ask()).toEqual(["a node"]);
  });

  test("replaces the socket of a crashed fleet", async () => {
    await writeFile(controlPath(port), "left behind");
    await start();
    expect(await ask()).toEqual(["a node"]);
  });

  test("does not exist without a fleet", async () => {
    await expect(ask()).rejects.toMatchObject({ code: "fleet_not_found" });
    await start();
    await removeFleetFolder(port);
    await expect(ask()).rejects.toMatchObject({ code: "fleet_not_found" });
  });

  test("rejects a request if the fleet ends before it responds", async () => {
    const address = newAddress(controlPath(port));
    const broken = createServer((_request, response) => {
      response.write('{"progress":"half done"}\n', () => response.destroy());
    }).listen(address.socketPath);
    toFree.push(() => broken.close());
    await once(broken, "listening");
    await address.publish();
    await expect(ask()).rejects.toMatchObject({ code: "control_failed" });
  });

  test.skipIf(lacksUnixSockets)("rejects a fleet folder that is a file or a symbolic link", async () => {
    await removeFleetFolder(port);
    await writeFile(fleetFolder(port), "");
    await expect(makeFleetFolder(fleetFolder(port))).rejects.toMatchObject({ code: "control_failed" });
    await rm(fleetFolder(port));
    await symlink(tmpdir(), fleetFolder(port));
    await expect(makeFleetFolder(fleetFolder(port))).rejects.toMatchObject({ code: "control_failed" });
  });
});
