import { SimurghError } from "../../shared/errors.js";
import { forLastRelease } from "../../shared/for-last-release.js";
import type { ControlHandler } from "../control/server.js";
import { deploy, type ReleaseOptions } from "./deploy.js";
import { type Fleet, refused } from "./fleet.js";
import { appPath, nextRelease } from "./release.js";
import { drainNode, scaleFleet } from "./scale.js";
import { notesAfter, notesBefore, secretProblem } from "./secret-change.js";
import { unappliedVariables } from "./settings.js";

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
        if (running !== undefined) throw refused(`simurgh ${running} is running; wait for it to finish`);
        return drainNode(fleet, fleet.find(request.name), { ...request, progress });
      case "cancel-drain":
        return cancelDrain(fleet, request.name);
      case "deploy": {
        const release = nextRelease(request.app, request.context ?? fleet.release, fleet.release);
        appPath(release);
        await exclusively("deploy", () => deployOrRefuse(fleet, { ...request, release, progress }));
        return forLastRelease.deployResult;
      }
      case "scale":
        if (isAutoscaled) throw refused("the fleet was started with --autoscale, which sets its size");
        return exclusively("scale", () => scaleFleet(fleet, request.size, { ...request, progress }));
      default:
        throw refused("unknown command; the fleet may be running a different version of simurgh");
    }
  };

  /** `isBusy`: whether a command changes the fleet. */
  return { handle, isBusy: () => running !== undefined };
}

/** Refuses a release before any node starts, unless all its variables can be applied. */
async function deployOrRefuse(fleet: Fleet, options: ReleaseOptions): Promise<void> {
  const { settings } = fleet;
  const { release, progress } = options;

  const ofSecret = secretProblem(fleet, release);
  const problems = unappliedVariables(settings, release).concat(ofSecret ?? []);
  if (problems.length > 0) throw refused(`nothing was deployed: ${problems.join("\n")}`);

  for (const note of notesBefore(fleet, release)) progress(note);
  await deploy(fleet, options);
  for (const note of notesAfter(settings, release)) progress(note);
}

async function cancelDrain(fleet: Fleet, name: string): Promise<void> {
  const node = fleet.find(name);
  if (node.stage !== "draining") throw new SimurghError("drain_failed", `${name} is not draining`);
  if (await node.cancelDrain()) return;
  throw new SimurghError("drain_failed", `too late to cancel the drain of ${name}: it is stopping`);
}
