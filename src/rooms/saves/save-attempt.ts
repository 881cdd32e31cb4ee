import { isDeepStrictEqual } from "node:util";
import type { RoomDefinition, SaveAttempt, UntypedTask } from "../../channels/room-definition.js";
import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { Reply } from "../../shared/result.js";
import { settlesWithin } from "../../shared/settles-within.js";
import { CHECK_KEY } from "./save-mark.js";

const SAVE_MS_MAX = 60_000;

/** One attempt at a save, or at the check before it. `SaveChanges` decides when it runs. */
export function saveAttempt(definition: RoomDefinition, revision: number, clock: Clock): SaveAttempt {
  const { run, inTurn } = definition.save ?? {};

  async function attempt(task: UntypedTask): Promise<void> {
    const { topic, key, signal } = task;
    signal.throwIfAborted();

    const isCheck = key === CHECK_KEY;
    const work = isCheck ? check(definition, task) : run?.({ topic, state: task.state, revision, signal });

    if (!(await settlesWithin(clock, SAVE_MS_MAX, Promise.resolve(work))))
      throw new Error(`the ${isCheck ? "load" : "save"} hasn't finished within ${SAVE_MS_MAX} ms`);
  }

  return inTurn === undefined ? attempt : (task) => inTurn(task.state, () => attempt(task));
}

/** A restored room may go on if loading it again would change nothing. Otherwise, only a person knows which side is right. */
async function check({ initialState }: RoomDefinition, { topic, state }: UntypedTask): Promise<void> {
  const loaded = await initialState(topic);
  if (!(loaded instanceof Reply) && isDeepStrictEqual(asJson(loaded), asJson(state))) return;

  throw new SimurghError(
    "room_unavailable",
    `run simurgh rooms resolve with reload or overwrite. The store may have been restored, and ${topic} differs from what it loads, so it refuses actions and doesn't save`,
  );
}

function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value ?? null));
}
