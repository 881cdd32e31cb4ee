import type {
  INetworkPolicy,
  INetworkPolicyPeer,
  INetworkPolicyPort,
} from "kubernetes-models/networking.k8s.io/v1";
import type { IContainerPort } from "kubernetes-models/v1";
import { manifest } from "./files.js";

type Labels = Readonly<Record<string, string>>;

/** A pod at one end of a connection. */
export interface Party {
  readonly namespace: string;
  readonly labels: Labels;
  readonly ports: readonly IContainerPort[];
}

const ownNamespace = "chat";
const policies = [
  manifest<INetworkPolicy>("NetworkPolicy", "chat", "base/network-policy.yaml"),
  manifest<INetworkPolicy>("NetworkPolicy", "chat-store", "base/store.yaml"),
];

/** Whether the policies of the manifests allow a connection. Both ends must allow it; an end without a policy does. */
export function isAllowed(from: Party, to: Party, port: IContainerPort): boolean {
  const outgoing = policiesOf(from, "Egress");
  const egress = outgoing.flatMap(({ spec }) => spec?.egress ?? []);
  const canLeave =
    outgoing.length === 0 || egress.some((rule) => hasPeer(rule.to, to) && hasPort(rule.ports, port));

  const incoming = policiesOf(to, "Ingress");
  const ingress = incoming.flatMap(({ spec }) => spec?.ingress ?? []);
  const canEnter =
    incoming.length === 0 || ingress.some((rule) => hasPeer(rule.from, from) && hasPort(rule.ports, port));

  return canLeave && canEnter;
}

function policiesOf({ namespace, labels }: Party, direction: "Ingress" | "Egress"): INetworkPolicy[] {
  if (namespace !== ownNamespace) return [];
  return policies.filter(
    ({ spec }) => spec?.policyTypes?.includes(direction) && selects(spec.podSelector, labels),
  );
}

function hasPeer(peers: readonly INetworkPolicyPeer[] | undefined, { namespace, labels }: Party): boolean {
  if (!peers?.length) return true;

  return peers.some(({ ipBlock, namespaceSelector, podSelector }) => {
    if (ipBlock) throw new Error("ipBlock is not supported");

    const isInNamespace = namespaceSelector
      ? selects(namespaceSelector, { "kubernetes.io/metadata.name": namespace })
      : namespace === ownNamespace;
    return isInNamespace && selects(podSelector, labels);
  });
}

function hasPort(ports: readonly INetworkPolicyPort[] | undefined, wanted: IContainerPort): boolean {
  if (!ports?.length) return true;

  return ports
    .filter(({ protocol = "TCP" }) => protocol === (wanted.protocol ?? "TCP"))
    .some(({ port }) => port === undefined || port === wanted.containerPort || port === wanted.name);
}

function selects(selector: INetworkPolicyPeer["podSelector"], labels: Labels): boolean {
  const { matchLabels = {}, matchExpressions = [] } = selector ?? {};
  if (matchExpressions.some(({ operator }) => operator !== "In"))
    throw new Error("only the operator In is supported");

  const hasLabels = Object.entries(matchLabels).every(([key, value]) => labels[key] === value);
  return hasLabels && matchExpressions.every(({ key, values }) => values?.includes(labels[key] ?? ""));
}
