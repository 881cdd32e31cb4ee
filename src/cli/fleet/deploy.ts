import { setTimeout as pause } from "node:timers/promises";
import { SimurghError } from "../../shared/errors.js";
import type { DeployOptions, Reporting } from "../control/messages.js";
import type { Fleet } from "./fleet.js";
import type { FleetNode } from "./fleet-node.js";
import { appPath, type Release } from "./release.js";
import { byConnections, drainNode } from "./scale.js";

export type ReleaseOptions = DeployOptions & Reporting & { readonly release: Release };

/**
 * Replaces the nodes of a fleet one by one, the one with the fewest connections first. The old node is drained when the load
 * balancer sends requests to the new one. If a new node fails, it is removed, the old one stays, and the deploy stops with
 * `deploy_failed`.
 */
export async function deploy(fleet: Fleet, options: ReleaseOptions): Promise<void> {
  const { release, progress } = options;
  const old = [...fleet.nodes];
  const added: FleetNode[] = [];

  try {
    for (let count = 1; count <= old.length; count++) {
      // If another one was drained first, its clients could move to this one, and then again: HAProxy prefers servers without
      // connections, whatever their weight.
      const [node] = await byConnections(fleet.nodes.filter((one) => old.includes(one)));
      // The remaining nodes can have stopped after a signal.
      if (node === undefined) break;

      progress(`${count} of ${old.length}: replacing ${node.name}`);
      added.push(await replace(fleet, node, options));
    }
  } catch (cause) {
    const why = cause instanceof Error ? cause.message : String(cause);
    const newNodes = namesOf(fleet.nodes.filter((node) => added.includes(node)));
    const oldNodes = namesOf(fleet.nodes.filter((node) => !added.includes(node)));
    const message = `${why}; deploy stopped. New nodes: ${newNodes}; old nodes: ${oldNodes}. See also the log of simurgh up`;
    throw new SimurghError("deploy_failed", message, { cause });
  } finally {
    fleet.prefer(undefined);
  }

  fleet.release = release;
  progress(`deploy complete: ${namesOf(added)} run ${appPath(release)}`);
}

/** Resolves with the new node when the old one has stopped. */
async function replace(fleet: Fleet, old: FleetNode, options: ReleaseOptions): Promise<FleetNode> {
  const added = await startOne(fleet, options);

  try {
    await unlessItDies(added, `while ${old.name} was draining`, drainNode(fleet, old, options));
  } catch (fault) {
    if (fleet.isUp && (old.stage === "ready" || (await old.cancelDrain()))) {
      await fleet.removeNode(added);
      throw fault;
    }
    if (added.stage !== "ready") throw fault;
    // The old node was not drained completely, but it has stopped and the new one works.
    options.progress(fault instanceof Error ? fault.message : String(fault));
  }

  // `up` stops all nodes. That the old one has stopped does not complete the deploy.
  if (!fleet.isUp) throw startFailed("the fleet is stopping");
  return added;
}

/** Starts a new node and waits until it gets requests. Removes it if it fails. */
async function startOne(fleet: Fleet, options: ReleaseOptions): Promise<FleetNode> {
  const { release, startMsMax, settleMs, progress } = options;
  const { node, started } = fleet.addNode({ release, startMsMax });
  progress(`${node.name} starting`);
  await started;

  // Clients of the old node must not reconnect to a node that is replaced next.
  fleet.prefer(node);

  try {
    const settled = fleet.untilBalanced(node).then(() => pause(settleMs));
    await unlessItDies(node, "after its start", settled);
  } catch (error) {
    await fleet.removeNode(node);
    throw error;
  }

  progress(`${node.name} ready behind the load balancer`);
  return node;
}

async function unlessItDies(node: FleetNode, when: string, work: Promise<void>): Promise<void> {
  const reason = await Promise.race([work, node.exited]);
  if (reason !== undefined) throw startFailed(`${node.name} died ${when}: ${reason}`);
}

function startFailed(message: string): SimurghError {
  return new SimurghError("fleet_start_failed", message);
}

function namesOf(nodes: readonly FleetNode[]): string {
  return nodes.map(({ name }) => name).join(", ") || "none";
}
