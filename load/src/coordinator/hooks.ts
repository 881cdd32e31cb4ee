import { spawn } from "node:child_process";

/** The run does not wait longer for a command. */
const hookMsMax = 60_000;
const outputCharsMax = 200;

/** Runs the command of a hook. Never rejects. */
export function runHook(command: string): Promise<{ readonly failed: boolean; readonly text: string }> {
  return new Promise((resolve) => {
    const child = spawn(command, { shell: true, stdio: ["ignore", "pipe", "pipe"] });
    let output = "";
    const onOutput = (text: string) => {
      output = `${output}${text}`.slice(-outputCharsMax);
    };
    child.stdout.setEncoding("utf8").on("data", onOutput);
    child.stderr.setEncoding("utf8").on("data", onOutput);
    const late = { failed: false, text: `still running after ${hookMsMax / 1_000} s` };
    const timer = setTimeout(() => resolve(late), hookMsMax);
    const end = (failed: boolean, result: string) => {
      clearTimeout(timer);
      resolve({ failed, text: output.trim() === "" ? result : `${result}: ${output.trim()}` });
    };
    child.on("error", (error) => end(true, error.message));
    child.on("close", (code, signal) =>
      end(code !== 0, signal === null ? `exit code ${code}` : `ended by ${signal}`),
    );
  });
}
