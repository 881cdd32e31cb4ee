/** The requests that read: presence, history and the nodes. */

import { presenceEvents } from "../channels/protocol/presence.js";
import { plainMessageOf, SimurghError } from "../shared/errors.js";
import { type HttpAnswer, json } from "../shared/http-answer.js";
import { toSendable } from "../shared/sendable.js";
import { type Call, topicInPath } from "./call.js";
import { ApiFailure, forbidden } from "./failure.js";

/** The last 50 messages, as `endpoint.history` returns them. */
const SINCE_DEFAULT = "-50";

/** `GET /presence/TOPIC` */
export async function readPresence(call: Call): Promise<HttpAnswer> {
  const { core, query } = call;
  const topic = admitRead(call, "presence");
  if (isHidden(call, topic, presenceEvents.diff)) throw forbidden("presence that a channel intercepts");

  const name = query.get("presence");
  const node = [...core.presences].find(([presence]) => name === null || presence.name === name)?.[1];
  if (node === undefined) throw new ApiFailure(404, "no_presence", "the node has no such presence");

  const after = query.get("after");
  const limit = query.get("limit");
  const page = await node.page(topic, {
    ...(after === null ? {} : { after }),
    ...(limit === null ? {} : { limit: Number(limit) }),
  });

  // It has the fields that the application's `fetch` has added.
  const onLoss = (cause: unknown): void => node.reportCrash(cause, topic);
  return json(200, Object(toSendable(page, { root: "page", onLoss })));
}

/** `GET /history/TOPIC` */
export async function readHistory(call: Call): Promise<HttpAnswer> {
  const { core, caller, query } = call;
  const topic = admitRead(call, "history");

  const { history } = core.pubsub;
  if (history === undefined) throw new ApiFailure(404, "no_history", "no channel has history");

  const user = caller.kind === "user" ? { limit: await caller.historyLimit(topic) } : undefined;
  const page = await history
    .read(topic, query.get("since") ?? SINCE_DEFAULT, user)
    .catch((cause: unknown) => {
      const isUnavailable = cause instanceof SimurghError && cause.code.startsWith("history_");
      throw isUnavailable ? new ApiFailure(503, "history_unavailable", plainMessageOf(cause)) : cause;
    });
  const messages = page.messages.filter(({ event }) => !isHidden(call, topic, event));
  return json(200, { ...page, messages });
}

/** `GET /nodes` */
export function listNodes({ core: { name, state, statuses, counters } }: Call): HttpAnswer {
  const known = statuses?.all() ?? [{ name, stage: state, values: { connections: counters.connections } }];
  const nodes = known.map((node) => ({ name: node.name, stage: node.stage, ...node.values }));
  return json(200, { nodes });
}

/** Returns the topic in the path, if the caller may read it now. Otherwise throws an `ApiFailure`. */
function admitRead(call: Call, action: "presence" | "history"): string {
  const { caller } = call;
  const topic = topicInPath(call, action);

  if (!caller.allowsTopic(topic)) throw forbidden(`${action} of this topic`);
  if (caller.kind === "user") caller.limiter.chargeRead();

  call.core.pubsub.names.checkTopic(topic);
  return topic;
}

/** `intercept` decides for a client in a channel. A request has no channel, so users get none of the intercepted events. */
function isHidden({ core, caller }: Call, topic: string, event: string): boolean {
  if (caller.kind === "server") return false;
  return core.mounts.some(({ routes }) => routes.match(topic)?.callbacks.intercepts.has(event));
}
