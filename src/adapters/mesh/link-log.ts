import type { MeshContext } from "./context.js";
import type { Target } from "./dialer.js";
import { harmless, type Refusal, refusals } from "./handshake.js";
import type { PeerLink } from "./peer-link.js";

/** What to change if a problem lasts, by its refusal or reason. */
const fixes: Readonly<Record<string, string>> = {
  version: "upgrade one release at a time, or stop the old nodes before you start the new ones",
  secret: "give all nodes the same secret",
  duplicate_name: "give each node a unique name with --name or createEndpoint's name option",
  name_unexpected: "correct the name before the @ in the list of peers",
  links_full: "increase the mesh's limits.linksMax",
  refused:
    "if that node has died, start it again; otherwise check where it listens: --host and --mesh-port, or its mesh's listen option",
  "not a mesh peer":
    "peers must name a node's --mesh-port, not its --port. Only nodes may connect to the mesh port, and either all or none of them must use tls",
};

/** The name of an authenticated node; otherwise its address. An incoming connection has a random port. */
function keyOf({ peer, target, remote }: PeerLink): string {
  return peer?.name ?? target?.remote ?? remote.replace(/:\d+$/, "");
}

export function logUnreachable(context: MeshContext, { remote, sinceMs }: Target, reason: string): void {
  const { log, logger, clock, settings } = context;
  // Nodes that start together dial each other before all of them listen.
  if (clock.monotonic() - sinceMs < settings.timing.unreachableGraceMs)
    logger.debug("mesh peer does not answer yet", { remote, reason });
  else log.warn("mesh peer unreachable", { remote, reason, fix: fixes[reason] }, `unreachable ${remote}`);
}

export function logRefusal(
  { counters, log, logger }: MeshContext,
  link: PeerLink,
  by: "this node" | "the peer",
  refusal: Refusal,
): void {
  counters[`refused_${refusal}`] += 1;
  const { remote, peerName: node } = link;
  const fields = { remote, node, reason: refusals[refusal], refused_by: by };
  if (harmless.has(refusal)) logger.debug("mesh link refused", fields);
  else log.warn("mesh link refused", { ...fields, fix: fixes[refusal] }, `refused ${refusal} ${keyOf(link)}`);
}

export function logFault({ counters, log }: MeshContext, link: PeerLink, reason: string): void {
  counters.protocol_faults += 1;
  const { remote, peer } = link;
  const fields = { remote, node: peer?.name, reason, fix: fixes[reason] };
  log.warn("mesh link closed after a protocol fault", fields, `fault ${reason} ${keyOf(link)}`);
}
