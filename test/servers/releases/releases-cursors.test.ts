import { expect, it, onTestFinished } from "vitest";
import { connect, otherPresences, setPresence } from "../../../src/client-node.js";
import { fixture, startProgram } from "../../support/program.js";
import { lastRelease, moduleOf } from "../../support/releases/releases.js";

/** A node with one client. */
async function startNode(name: string, release: string, peers: readonly { address: string }[]) {
  const env = { NAME: name, RELEASE: moduleOf(release), PEERS: peers.map(({ address }) => address).join() };
  const program = startProgram(process.execPath, [fixture("cursor-node.mjs")], env);
  const [, port, meshPort] = (await program.line("listens")).split(" ");
  const client = connect(`ws://127.0.0.1:${port}/socket`);

  async function kill(): Promise<void> {
    client.disconnect();
    program.child.kill("SIGKILL");
    await program.ended;
  }
  onTestFinished(kill);

  const board = client.channel("board");
  const others = otherPresences(board);
  await board.join();
  return { address: `127.0.0.1:${meshPort}`, board, others, program, kill };
}

type Node = Awaited<ReturnType<typeof startNode>>;

/** Each step waits until all have seen it. If moves arrived only with the checkpoints, the steps would take 75 s. */
async function moveInStep(nodes: readonly Node[]): Promise<void> {
  for (let x = 0; x < 50; x++) {
    for (const { board } of nodes) setPresence(board, { x } as never); // The client has no types here.

    await expect
      .poll(() => nodes.map(({ others }) => others.entries.map(({ meta }) => meta)), {
        timeout: 20_000,
        interval: 5,
      })
      .toEqual(nodes.map(() => nodes.slice(1).map(() => ({ x }))));
  }
}

it("cursors keep moving while a node of the last release comes and is killed", {
  timeout: 70_000,
}, async () => {
  const one = await startNode("one", "this one", []);
  const other = await startNode("other", "this one", [one]);
  await moveInStep([one, other]);

  const old = await startNode("old", lastRelease, [one, other]);
  await moveInStep([one, other, old]);
  expect(old.program.stdout + old.program.stderr).not.toContain("invalid presence message");

  await old.kill();
  await moveInStep([one, other]);
});
