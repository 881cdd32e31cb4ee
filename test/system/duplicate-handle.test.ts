import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { duplicateHandle } from "../../src/system/duplicate-handle.js";
import { isRunning } from "../support/program.js";
import { onWindows } from "../support/skips.js";
import { until } from "../support/wait.js";

async function listenAt(port: number): Promise<Server> {
  const server = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  return server;
}

/** Replaces Node.js by a program that never gets to its IPC channel. Returns a function that waits for its process id. */
function useHangingNode(): () => Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), "simurgh-handle-"));
  const { execPath } = process;
  process.execPath = join(folder, "node");
  writeFileSync(process.execPath, `#!/bin/sh\necho $$ > "${folder}/pid"\nexec sleep 60\n`, { mode: 0o755 });
  onTestFinished(() => {
    process.execPath = execPath;
    rmSync(folder, { recursive: true });
  });

  return () => until(() => Number(readFileSync(join(folder, "pid"), "utf8")), "the process runs");
}

const isSkipped = onWindows("nodes do not duplicate their port's handle on Windows");

it.skipIf(isSkipped)(
  "a helper process that hangs does not keep the port, and is killed at its deadline",
  async () => {
    const server = await listenAt(0);
    const { port } = server.address() as AddressInfo;
    const hangingPid = useHangingNode();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());

    const onError = vi.fn();
    onTestFinished(duplicateHandle(server, { count: 2, onHandle: vi.fn(), onError }));
    const pid = await hangingPid();

    await new Promise((resolve) => server.close(resolve));
    await listenAt(port);

    vi.advanceTimersByTime(5_000);
    await until(() => !isRunning(pid), "the process has ended");
    expect(String(onError.mock.calls)).toContain("check the thread limit");
  },
);
