/** Types the commands of the guide into a shell, unchanged. The shell has its own host, so the ports are free and gossip stays inside. */

import { spawn } from "node:child_process";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { runCommand } from "../support/hosts/command.js";
import { HostNetwork } from "../support/hosts/host-network.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { root } from "../support/package/installed-package.js";
import { descendants, fixture, isRunning, startProgram } from "../support/program.js";
import { requireHosts, requireServer } from "../support/servers.js";
import { until } from "../support/wait.js";

const haproxy = requireServer("haproxy");
const curl = requireServer("curl");
const hosts = await requireHosts();
const STEP_MS_MAX = 300_000;

async function openTerminal() {
  const network = await HostNetwork.open(1);
  const host = network.host(1);
  const shell = spawn(...HostNetwork.within(host, "bash", []), { cwd: root });
  onTestFinished(async () => {
    const pid = shell.pid ?? expect.fail("bash has not started");
    const exited = once(shell, "exit");
    for (const one of [pid, ...descendants(pid)]) if (isRunning(one)) process.kill(one, "SIGKILL");
    await exited;
    await network.close();
  });

  let output = "";
  for (const stream of [shell.stdout, shell.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });

  const blocks = codeBlocks("docs/guides/cluster.md").filter(({ language }) => language === "sh");

  /** Waits until the output since the start of the last block has so many matches. */
  async function prints(pattern: RegExp, count = 1) {
    const isPrinted = () => (output.match(new RegExp(pattern, "gm")) ?? []).length >= count;
    await until(isPrinted, `the terminal prints ${pattern}`, STEP_MS_MAX).catch(() => expect.fail(output));
    return output;
  }

  /** Runs the next block, which must contain `part`, and succeed. */
  async function run(part: string) {
    const text = blocks.shift()?.text;
    expect(text).toContain(part);

    output = "";
    shell.stdin.write(`${text}\necho "exit code: $?."\n`);
    expect(await prints(/exit code: \d+\./)).toContain("exit code: 0.");
    return output;
  }

  const get = (url: string) => runCommand(...HostNetwork.within(host, curl.path, ["-fsS", url]));
  return { host, blocks, run, prints, get };
}

it.skipIf(hosts.missing || haproxy.missing || curl.missing)(
  "each step of the cluster guide works as printed",
  async () => {
    const { host, blocks, run, prints, get } = await openTerminal();
    const peersOfFirstNode = async () =>
      JSON.parse(/"nodes":(\[.*?\])/.exec(await run("/health"))?.[1] ?? "");

    await run("npm run build");
    await run("--peers");
    await prints(/ listens at /, 3);
    expect((await peersOfFirstNode()).toSorted()).toEqual(["n2", "n3"]);

    await run("haproxy");
    await until(() => get("http://localhost:4000/").then(Boolean, () => false), "HAProxy serves the page");

    const tabs = startProgram(...HostNetwork.within(host, process.execPath, [fixture("chat-tabs.mjs")]));
    onTestFinished(() => void tabs.child.kill("SIGKILL"));
    expect(await tabs.line("joined ")).toBe("joined n1 n2 n3");

    await run("kill -9");
    await tabs.line("rejoined after leaving n2");
    tabs.child.kill("SIGTERM");
    expect(await tabs.line("result ")).toBe("result every tab has every message, once and in the same order");
    await tabs.ended;

    await run("--discover gossip");
    await prints(/ listens at /, 3);
    expect(await peersOfFirstNode()).toHaveLength(2);

    await run("npm run load");
    await run("kill ");

    await run("--autoscale");
    await prints(/^ready /);
    await run("npm run load");
    await prints(/autoscale 2 -> 3 nodes/);
    await prints(/autoscale 2 -> 1 nodes/);

    await run("kill $up");
    expect(blocks).toEqual([]);
  },
  900_000,
);
