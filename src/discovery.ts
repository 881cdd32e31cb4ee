/** Discovery strategies for the option `discover` of the mesh. */

export { type DnsOptions, type DnsTiming, dns } from "./cluster/discovery/dns.js";
export { type GossipOptions, type GossipTiming, gossip } from "./cluster/discovery/gossip.js";
export { type KubernetesOptions, kubernetes } from "./cluster/discovery/kubernetes.js";
export type { DiscoveredNode, DiscoveryHost, DiscoveryStrategy } from "./cluster/discovery/strategy.js";
