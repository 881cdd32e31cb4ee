import { execFileSync } from "node:child_process";
import { simurgh } from "./fleet.js";

/** The part of `simurgh nodes --json` that is needed here. */
interface Node {
  readonly name: string;
  readonly pid: number;
  readonly ready: boolean;
}

function readyNodes(port: string): Node[] {
  const text = execFileSync(process.execPath, [simurgh, "nodes", "--json", "--port", port], {
    encoding: "utf8",
  });
  // The format is that of the same version.
  return (JSON.parse(text) as Node[]).filter(({ ready }) => ready);
}

/**
 * Kills a random node of a fleet of three. Argument: the port of the fleet.
 *
 * It fails instead of waiting for a node that is not ready: the next kill could catch up.
 */
const [, , port = ""] = process.argv;
const nodes = readyNodes(port);
const victim = nodes[Math.floor(Math.random() * nodes.length)];
if (victim === undefined || nodes.length < 3) throw new Error(`only ${nodes.length} of 3 nodes are ready`);

process.kill(victim.pid, "SIGKILL");
console.log(`killed ${victim.name}`);
