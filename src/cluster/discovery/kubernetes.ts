import { readFileSync } from "node:fs";
import { refuseExtra } from "../../options/option-checks.js";
import { checkOptionsOf } from "../../options/read-options.js";
import { SimurghError } from "../../shared/errors.js";
import { invalidDiscovery, portNumber } from "./check.js";
import { dnsStrategy } from "./dns.js";
import type { DiscoveryStrategy } from "./strategy.js";

/** Options of `kubernetes`. */
export interface KubernetesOptions {
  /** A headless service of the nodes. */
  readonly service: string;
  /** The mesh port: a number, or the name of a port in the service. */
  readonly port: number | string;
  /** Default: the namespace of the pod. */
  readonly namespace?: string;
}

function checkedLabel(option: string, value: string): string {
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(value)) return value;
  throw invalidDiscovery(`${option} must be a Kubernetes name, not "${value}"`);
}

/**
 * Finds the pods of a headless Kubernetes service by DNS. Throws `discovery_config_invalid` for invalid options. The start
 * rejects with `discovery_start_failed` outside of a pod.
 *
 * @example
 * ```ts
 * import { kubernetes } from "simurgh/discovery";
 *
 * const pubsub = mesh({
 *   secret: process.env.SIMURGH_SECRET,
 *   listen: { host: "10.0.0.1", port: 4500 },
 *   discover: [kubernetes({ service: "chat-nodes", port: 4500 })],
 * });
 *
 * createEndpoint({ sockets: { "/socket": app }, pubsub });
 * ```
 */
export function kubernetes(options: KubernetesOptions): DiscoveryStrategy;
export function kubernetes(options: KubernetesOptions, extra?: unknown): DiscoveryStrategy {
  refuseExtra("kubernetes", extra, invalidDiscovery);
  checkOptionsOf("kubernetes()", options, { service: true, port: true, namespace: true }, invalidDiscovery);

  const { service, port, namespace } = options;
  checkedLabel("service", service);
  if (namespace !== undefined) checkedLabel("namespace", namespace);

  const servicePort = typeof port === "number" ? "" : `_${checkedLabel("port", port)}._tcp.`;
  const fixedPort = typeof port === "number" ? { port: portNumber("port", port) } : {};
  const target = () => ({
    name: `${servicePort}${service}.${domainOf(readFileSync("/etc/resolv.conf", "utf8"), namespace)}`,
    ...fixedPort,
  });
  return dnsStrategy("kubernetes", target, {});
}

/** The domain of the services in a namespace. Kubernetes writes that of the pod to `/etc/resolv.conf`. */
export function domainOf(resolvConf: string, namespace?: string): string {
  const [, own, cluster] = /^search\s+([a-z0-9-]+)\.(svc\.\S+)/m.exec(resolvConf) ?? [];
  if (cluster !== undefined) return `${namespace ?? own}.${cluster}`;

  const message =
    "not in a Kubernetes pod, or with hostNetwork but without dnsPolicy: ClusterFirstWithHostNet (/etc/resolv.conf has no svc domain)";
  throw new SimurghError("discovery_start_failed", message);
}
