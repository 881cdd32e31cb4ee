import { Prng } from "../../support/prng.js";
import { createTransport } from "./network.js";
import { ignoreRefusal, Page } from "./page.js";
import { checkPushes, checkReaders, checkTopics, recoveryMs } from "./rules.js";
import { SimulatedServer } from "./server.js";
import { SimulatedWorld } from "./world.js";

export interface ClientSimulation {
  readonly seed: number;
  /** What was wrong. */
  readonly violations: readonly string[];
  readonly pushes: number;
  readonly answered: number;
  readonly received: number;
}

const steps = 60;

function breakNetwork(world: SimulatedWorld, server: SimulatedServer, prng: Prng): void {
  // Without a code, the link is dead and the client is not told.
  const code = prng.pick([1006, 1011, 1012, 1013, undefined]);
  for (const end of server.ends) end.cut(code);

  if (prng.chance(0.2)) world.dispatch(prng.pick(["offline", "online"]) ?? "");
  if (prng.chance(0.2)) world.sleep(prng.between(1_000, 300_000));
  if (prng.chance(0.3)) {
    server.isUp = false;
    server.dialFailure = prng.pick(["close", "error", "silence"] as const) ?? "close";
    world.after(prng.between(100, 20_000), () => {
      server.isUp = true;
    });
  }
  // During a migration, some servers still run Phoenix.
  server.isPhoenix = prng.chance(0.15);
}

function usePage(page: Page, prng: Prng, step: number): void {
  const [first] = page.readers;
  const reader = prng.pick(page.readers);
  const action = prng.between(1, 24);

  if (action <= 2) page.addReader(prng.pick(["", "-5"]) ?? "");
  else if (action <= 4 && reader && reader !== first) page.leave(reader);
  // With other params, the topic is joined again on the same connection.
  else if (action === 5 && reader?.hasLeft === false) ignoreRefusal(reader.channel.join({ step }));
  else if (action === 6) void prng.pick([page.members, first?.channel])?.rejoin();
  else if (action === 7) page.signIn(prng.pick(["guest", "member"]) ?? "");
  else page.push(prng.pick(["kept", "kept", "typing", "plain"] as const) ?? "kept");
}

/** Runs a page against a server that delays, refuses, fails and dies. Then everything works, and the rules must hold. */
export async function simulateClient(seed: number): Promise<ClientSimulation> {
  const prng = new Prng(seed, "client");
  const world = new SimulatedWorld(prng);
  const server = new SimulatedServer(world, prng);
  const uninstall = world.install();
  const page = new Page(world, prng, createTransport(world, server));

  for (let step = 0; step < steps; step++) {
    await world.run(prng.between(0, prng.chance(0.1) ? 10_000 : 600));
    if (prng.chance(1 / 15)) breakNetwork(world, server, prng);
    else usePage(page, prng, step);
  }

  Object.assign(server, { isUp: true, isFaulty: false });
  server.finishMigration();
  page.isFaulty = false;
  await world.run(recoveryMs);
  const violations = checkTopics(page);

  // A handle that has received nothing so far must receive this one.
  page.push("kept");
  await world.run(60_000);
  violations.push(...checkPushes(page, server), ...checkReaders(page, server));

  page.client.disconnect();
  await world.run(1_000);
  uninstall();
  if (world.timers > 0) violations.push(`${world.timers} timers are left`);

  return {
    seed,
    violations,
    pushes: page.pushes.length,
    answered: page.pushes.filter(({ isOk }) => isOk).length,
    received: page.readers.reduce((sum, { received }) => sum + received.length, 0),
  };
}
