import type { EndpointCore } from "../endpoint/endpoint.js";

/** A client counts as behind from here on. Less may be the round trip of its link. */
const BEHIND_MS = 1_000;

export interface ClientsBehind {
  readonly clients: number;
  /** Of the client that is furthest behind. */
  readonly lagMs: number;
}

/** The clients of a node that are behind: all of them, and those in each topic. */
export function clientsBehind(
  core: EndpointCore,
): ClientsBehind & { readonly byTopic: Map<string, ClientsBehind> } {
  const nobody: ClientsBehind = { clients: 0, lagMs: 0 };
  const byTopic = new Map<string, ClientsBehind>();
  let all = nobody;

  for (const { writer, channels, ended } of core.clients()) {
    const { lagMs } = writer;
    if (ended || lagMs < BEHIND_MS) continue;

    all = withClient(all, lagMs);
    for (const { topic } of channels) byTopic.set(topic, withClient(byTopic.get(topic) ?? nobody, lagMs));
  }
  return { ...all, byTopic };
}

function withClient(others: ClientsBehind, lagMs: number): ClientsBehind {
  return { clients: others.clients + 1, lagMs: Math.max(others.lagMs, lagMs) };
}
