import { howToMoveRooms } from "../../rooms/storage/moving-rooms.js";
import { SimurghError } from "../../shared/errors.js";
import { findName } from "../../shared/input.js";
import type { ControlHandler } from "../control/server.js";
import { storeChoices } from "../store.js";
import { deploy } from "./deploy.js";
import { type Fleet, refused } from "./fleet.js";
import { variables } from "./messages.js";
import { appPath, nextRelease, type Release } from "./release.js";
import { drainNode, scaleFleet } from "./scale.js";

/** Handles the requests on the control socket of a fleet. Only one deploy or change of size runs at a time. */
export function requestHandler(fleet: Fleet, isAutoscaled: boolean, err: (line: string) => void) {
  let running: "deploy" | "scale" | undefined;

  const exclusively = async (command: "deploy" | "scale", change: () => Promise<void>): Promise<void> => {
    if (running !== undefined) throw refused(`simurgh ${running} is already running`);
    if (fleet.isDraining) throw refused("a node is draining; try again when it has stopped");

    running = command;
    try {
      await change();
    } catch (error) {
      // The log of the fleet needs the reason, too.
      err(error instanceof Error ? error.message : String(error));
      throw error;
    } finally {
      running = undefined;
    }
  };

  const handle: ControlHandler = async (request, progress) => {
    if (request.command === "nodes") return Promise.all(fleet.nodes.map((node) => node.row()));
    if (!fleet.isUp) throw refused("the fleet is starting or stopping");

    switch (request.command) {
      case "drain":
        if (running !== undefined) throw refused(`simurgh ${running} is running; wait until it ends`);
        return drainNode(fleet, fleet.find(request.name), { ...request, progress });
      case "cancel-drain":
        return cancelDrain(fleet, request.name);
      case "deploy": {
        const release = nextRelease(request.app, request.context ?? fleet.release, fleet.release);
        appPath(release);
        requireSameStore(fleet, release);
        return exclusively("deploy", () => deploy(fleet, { ...request, release, progress }));
      }
      case "scale":
        if (isAutoscaled) throw refused("the fleet was started with --autoscale, which sets its size");
        return exclusively("scale", () => scaleFleet(fleet, request.size, { ...request, progress }));
      default:
        throw refused("unknown command; the fleet may run another version of simurgh");
    }
  };

  /** `isBusy`: whether a command changes the fleet. */
  return { handle, isBusy: () => running !== undefined };
}

/** The new nodes would ignore the variable, and the deploy would seem to have changed the store. */
function requireSameStore({ store }: Fleet, { env }: Release): void {
  const given = env[variables.store] ?? "";
  const wanted = findName(given, storeChoices) ?? given.trim();
  // `simurgh up` had the same variable, and `--store` has overruled it.
  const isUnchanged = given === process.env[variables.store];
  if (store === undefined || wanted === "" || wanted === store || isUnchanged) return;

  const hasMemory = store === "memory" || wanted === "memory";
  const steps = hasMemory
    ? `start simurgh up again with --store ${wanted}, without its rooms`
    : howToMoveRooms(store, wanted);
  throw refused(
    `nothing was deployed: ${variables.store} is ${wanted}, but the fleet uses the store ${store}, and a deploy cannot change that. Unset the variable, or ${steps}`,
  );
}

async function cancelDrain(fleet: Fleet, name: string): Promise<void> {
  const node = fleet.find(name);
  if (node.stage !== "draining") throw new SimurghError("drain_failed", `${name} is not draining`);
  if (await node.cancelDrain()) return;
  throw new SimurghError("drain_failed", `too late to cancel the drain of ${name}: it is stopping`);
}
