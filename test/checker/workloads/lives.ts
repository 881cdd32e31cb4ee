import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { until } from "../../support/wait.js";
import { phoenixUser } from "../clients/phoenix.js";
import { simurghUser } from "../clients/simurgh.js";
import { catchUpMs, type User } from "../clients/user.js";
import { Network } from "../network.js";
import { loadClient } from "../releases.js";
import type { Judgement, Scene, Workload } from "../scene.js";
import { isOver, judgeLives, livesOf } from "./life-judge.js";
import { Player } from "./player.js";

const turnMs = 50;

/** The first fault meets rooms that have predecessors, and a run without faults has something to judge. */
const headStartMs = 6_000;

/** A reply or state that is still under way can mend these violations. */
const mayStillHappen = ["never back", "unanswered", "lost", "ended early"];

/** Clients play one match of `node/parts/match.ts` after another. Half of them are often offline. */
export const lives: Workload = {
  name: "lives",
  setups: [],
  needsStore: true,
  parts: { match: {} },

  async start(scene) {
    const mobileNetwork = new Network(true);
    scene.atEnd(() => mobileNetwork.end());

    const players = await gather(scene, mobileNetwork);
    const random = new Prng(scene.plan.seed, "moves");
    const playing = new AbortController();
    scene.atEnd(() => playing.abort());

    async function play(): Promise<void> {
      while (!playing.signal.aborted) {
        random.pick(players)?.takeTurn(random.chance(0.2) ? "ponder" : "move");
        await lasting(turnMs);
      }
    }

    const loops = [play(), loseSignal(mobileNetwork, new Prng(scene.plan.seed, "signal"), playing.signal)];
    await lasting(headStartMs);

    return {
      async finish() {
        playing.abort();
        await Promise.all(loops);
        return judgeWhenSettled(players);
      },
    };
  },
};

/** Resolves when clients of each library and transport have joined two topics. */
async function gather({ plan, balancer, atEnd }: Scene, mobileNetwork: Network): Promise<Player[]> {
  const library = await loadClient(plan.clientRelease);
  const { url } = balancer;
  const mobile = new URL(url);
  mobile.port = String(await mobileNetwork.route({ from: "clients", to: "balancer" }, Number(mobile.port)));

  const users: [name: string, User][] = [
    ["ws", simurghUser(library, url, "websocket")],
    ["poll", simurghUser(library, url, "longpoll")],
    ["phoenix-ws", phoenixUser(url, "websocket")],
    ["mobile1", simurghUser(library, mobile.href, "websocket")],
    ["mobile2", simurghUser(library, mobile.href, "websocket")],
    ["phoenix-mobile", phoenixUser(mobile.href, "websocket")],
  ];
  for (const [, user] of users) atEnd(() => user.disconnect());

  const topics = [..."ab"].map((letter) => `match:${plan.seed}${letter}`);
  const players = users.flatMap(([name, user]) => topics.map((topic) => new Player(name, user, topic)));
  await until(() => players.every(({ hasState }) => hasState), "all clients have joined");
  return players;
}

async function loseSignal(network: Network, random: Prng, stopped: AbortSignal): Promise<void> {
  // Some pushes then count after the signal is lost, and their replies never arrive.
  network.latencyMs = 60;

  while (!stopped.aborted) {
    // Unlike a cut, this keeps the client from noticing, so it pushes on.
    const restore = network.block(() => true);
    await lasting(random.between(300, 2_500));
    restore();
    await lasting(random.between(1_500, 3_000));
  }
}

async function judgeWhenSettled(players: readonly Player[]): Promise<Judgement> {
  const deadlineMs = Date.now() + catchUpMs;
  const stays = players.flatMap((player) => player.stays);

  let violations = judgeLives(stays, Date.now());
  const certain = () => violations.filter(({ kind }) => !mayStillHappen.includes(kind));
  while (violations.length > 0 && certain().length === 0 && Date.now() < deadlineMs) {
    await lasting(500);
    violations = judgeLives(stays, Date.now());
  }

  const ended = livesOf(stays).filter(isOver).length;
  if (ended === 0) throw new Error("no room has ended");

  const moves = stays.flatMap((stay) => stay.moves);
  const refused = moves.filter(({ result }) => result?.status === "error").length;
  return {
    violations: certain().length > 0 ? certain() : violations,
    summary: `${ended} ended rooms, ${moves.length} pushes, ${refused} refused`,
    // The clean-up closes the channels.
    evidence: structuredClone(stays),
  };
}
