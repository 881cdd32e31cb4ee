import { isDeepStrictEqual } from "node:util";
import type {
  RoomDefinition,
  SaveAttempt,
  SaveDefinition,
  UntypedTask,
} from "../../channels/room-definition.js";
import type { Clock } from "../../shared/clock.js";
import { SimurghError } from "../../shared/errors.js";
import { Reply } from "../../shared/result.js";
import { settlesWithin } from "../../shared/settles-within.js";
import type { RoomRecord, TaskJob } from "../record.js";
import type { RestoreWatch } from "./restore-watch.js";
import { checkKeys, isCheckKey, isInDoubt } from "./save-mark.js";

const SAVE_MS_MAX = 60_000;

/** How a check ends if its room must load again. It's no failure. */
export class OutdatedRoom extends Error {}

interface SaveHost {
  readonly definition: RoomDefinition;
  readonly save: SaveDefinition;
  readonly clock: Clock;
  readonly restoreWatch: RestoreWatch;
}

/** One attempt at a save, or at the check before it. `SaveChanges` decides when it runs. */
export function saveAttempt(
  { definition, save, clock, restoreWatch }: SaveHost,
  { revision = 0 }: TaskJob,
  { saves, committedAtMs }: RoomRecord,
): SaveAttempt {
  async function inTime(what: string, work: unknown): Promise<void> {
    if (!(await settlesWithin(clock, SAVE_MS_MAX, Promise.resolve(work))))
      throw new Error(`the ${what} hasn't finished within ${SAVE_MS_MAX} ms`);
  }

  function write({ topic, state, signal }: UntypedTask): Promise<void> {
    signal.throwIfAborted();
    return inTime("save", save.run({ topic, state, revision, signal }));
  }

  return async (task) => {
    if (save.document !== undefined) return save.document.inTurn(task, () => write(task));
    if (isCheckKey(task.key)) return inTime("load", check(definition, task));

    // The commit that ends this attempt then plans the check.
    if (isInDoubt({ saves, committedAtMs }, await restoreWatch.confirm()))
      throw new SimurghError(
        "room_unavailable",
        `${task.topic} isn't saved, because the store may have been restored`,
      );
    return write(task);
  };
}

/** A restored room may go on if loading it again would change nothing. Otherwise, only a person knows which side is right. */
async function check({ initialState }: RoomDefinition, { topic, key, state }: UntypedTask): Promise<void> {
  const loaded = await initialState(topic);
  if (!(loaded instanceof Reply) && isDeepStrictEqual(asJson(loaded), asJson(state))) return;
  if (key === checkKeys.reload) throw new OutdatedRoom();

  const fault =
    "the room is on hold, because the store may have been restored and the room differs from what it loads";
  throw new SimurghError("room_unavailable", `${fault}: choose with simurgh rooms resolve`);
}

function asJson(value: unknown): unknown {
  return JSON.parse(JSON.stringify(value ?? null));
}
