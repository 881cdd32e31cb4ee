import type * as released from "simurgh/discovery";
import type { Accepts, Has } from "../type-checks.js";

export { type DiscoveredNode, type DiscoveryHost, type DiscoveryStrategy, type DnsOptions, type DnsTiming, type GossipOptions, type GossipTiming, type KubernetesOptions, dns, gossip, kubernetes } from "simurgh/discovery";

export type Members = [
  Has<released.DiscoveredNode, "address" | "name">,
  Has<released.DiscoveryHost, "address" | "clock" | "failed" | "logger" | "nodeName" | "random" | "secrets" | "update">,
  Has<released.DiscoveryStrategy, "kind" | "start" | "stats" | "stop">,
  Has<released.DnsOptions, "name" | "port" | "servers" | "timing">,
  Has<released.DnsTiming, "periodMs" | "queryTimeoutMs">,
  Has<released.GossipOptions, "port" | "timing">,
  Has<released.GossipTiming, "expiryMs" | "periodMs">,
  Has<released.KubernetesOptions, "namespace" | "port" | "service">,
];
