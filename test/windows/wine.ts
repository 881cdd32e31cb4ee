/** A Windows machine under Wine, with terminals. It shares the loopback interface with the tests. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";
import { until } from "../support/wait.js";
import { root } from "../tidy/repository.js";

export type Shell = "cmd.exe" | "PowerShell";

/** The arguments of `wine` for a shell that ends with its command, and for one that stays open. */
const SHELLS = {
  "cmd.exe": { ends: 'cmd /c "$COMMAND"', stays: "cmd" },
  PowerShell: {
    ends: 'pwsh -NoProfile -Command "$COMMAND"',
    stays: 'pwsh -NoProfile -NoExit -Command "$COMMAND"',
  },
};

const START_MS_MAX = 90_000;

const onDriveZ = (path: string) => `Z:${path.replaceAll("/", "\\")}`;

export class Machine {
  readonly #prefix = mkdtempSync(join(tmpdir(), "simurgh-wine-"));
  /** Its name has a space, and a letter that isn't ASCII. */
  readonly projects = join(this.#prefix, "drive_c", "Mes données");
  readonly clone = join(this.projects, "simurgh");
  readonly env: NodeJS.ProcessEnv;

  constructor() {
    const { SIMURGH_WINDOWS_NODE: node = "", SIMURGH_WINDOWS_POWERSHELL: powershell = "" } = process.env;
    const inherited = Object.entries(process.env).filter(
      ([name]) => !/^(npm_|VITEST|NODE_ENV$|NODE$)/.test(name),
    );

    this.env = {
      ...Object.fromEntries(inherited),
      LC_ALL: "C.UTF-8",
      WINEPREFIX: this.#prefix,
      WINEDEBUG: "-all",
      WINEPATH: [node, join(powershell, "powershell")].map(onDriveZ).join(";"),
      npm_config_registry: execFileSync("npm", ["config", "get", "registry"], { encoding: "utf8" }).trim(),
      npm_config_update_notifier: "false",
      DOTNET_SYSTEM_GLOBALIZATION_INVARIANT: "1",
      POWERSHELL_TELEMETRY_OPTOUT: "1",
      POWERSHELL_UPDATECHECK: "Off",
    };
  }

  /** Installs Windows, and copies the repository without what it has installed and built. */
  boot(): void {
    execFileSync("wine", ["wineboot", "--init"], { env: this.env, stdio: "ignore" });

    const listing = ["ls-files", "-z", "--cached", "--others", "--exclude-standard"];
    const files = execFileSync("git", listing, { cwd: root, encoding: "utf8" }).split("\0").filter(Boolean);
    for (const file of files) cpSync(join(root, file), join(this.clone, file));
  }

  remove(): void {
    execFileSync("sh", ["-c", "wineserver --kill; wineserver --wait"], { env: this.env, stdio: "ignore" });
    rmSync(this.#prefix, { recursive: true, force: true });
  }

  /** Runs a command that must succeed. Resolves with what its terminal shows. */
  async run(shell: Shell, folder: string, command: string): Promise<string> {
    const terminal = this.#start(SHELLS[shell].ends, folder, command);
    const [code] = await once(terminal.child, "close");

    expect(code, `${command}\n${terminal.screen()}`).toBe(0);
    return terminal.screen();
  }

  /** Starts a server in a terminal, and waits until that shows `sign`. */
  async serve(shell: Shell, folder: string, command: string, sign: RegExp) {
    const { child, screen } = this.#start(SHELLS[shell].stays, folder, command);
    onTestFinished(() => void child.kill("SIGKILL"));

    const shows = (text: RegExp) =>
      until(() => text.exec(screen()), `the terminal shows ${text}`, START_MS_MAX).catch((cause) => {
        throw new Error(screen(), { cause });
      });

    const pressCtrlC = async () => {
      child.stdin.write("\x03");
      await until(() => this.nodeProcesses().size === 0, "no Node process is left", 30_000);
    };

    // With `/k`, Ctrl-C would end Wine's cmd.exe, and the console with it. So the command is typed.
    if (shell === "cmd.exe") await shows(/C:\\.*>/).then(() => child.stdin.write(`${command}\r`));

    return { found: await shows(sign), screen, shows, pressCtrlC };
  }

  /** The command lines of the Node processes on this machine, by their ids on Linux. */
  nodeProcesses(): Map<number, string> {
    const read = (pid: string, name: string) => {
      try {
        return readFileSync(`/proc/${pid}/${name}`, "utf8");
      } catch {
        return ""; // It has exited.
      }
    };

    const processes = readdirSync("/proc")
      .filter((pid) => read(pid, "environ").includes(`WINEPREFIX=${this.#prefix}\0`))
      .map((pid) => [Number(pid), read(pid, "cmdline")] as const);
    return new Map(processes.filter(([, line]) => /^[^\0]*node\.exe/i.test(line)));
  }

  /** `script` gives the shell a terminal, from which Wine makes a console. */
  #start(shellArgs: string, folder: string, command: string) {
    // Wine changes the terminal's mode only when it first reads, so until then Enter must stay a carriage return.
    const line = `stty -icrnl cols 250 rows 100; exec wine ${shellArgs}`;
    const child = spawn("script", ["--quiet", "--flush", "--return", "--command", line, "/dev/null"], {
      cwd: folder,
      env: { ...this.env, SHELL: "/bin/sh", COMMAND: command },
    });

    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => {
      output += text;
    });
    return { child, screen: () => stripVTControlCharacters(output) };
  }
}

/** A new machine for the tests of a file. */
export function useMachine(): Machine {
  const machine = new Machine();

  beforeAll(() => machine.boot());
  afterAll(() => machine.remove());
  return machine;
}
