import { setImmediate } from "node:timers";
import { SessionAuth } from "../auth/session-auth.js";
import { closeCodes } from "../channels/protocol/close-codes.js";
import { Session } from "../channels/session.js";
import type { Sink } from "../channels/transport.js";
import type { ConnectResult } from "../metrics/node-metrics.js";
import { stackOf } from "../shared/errors.js";
import { andThen, isPromise, type MaybePromise } from "../shared/result.js";
import {
  type AcceptedConnect,
  type ConnectDecision,
  decideConnect,
  type RefusedConnect,
} from "./connect-decision.js";
import type { Handshake } from "./connect-request.js";
import type { Mount } from "./mount.js";

const TOO_LATE: RefusedConnect = { kind: "refused", answer: { status: 503 } };

const OVERLOADED: RefusedConnect = {
  kind: "refused",
  answer: { status: 503, headers: { "retry-after": "5" } },
};

/** The connection is closed, so that a load balancer can send the next attempt to another node. */
const FULL: RefusedConnect = {
  kind: "refused",
  answer: { status: 503, headers: { "retry-after": "1", connection: "close" } },
};

/** The dashboard has its own counters, so operators can still open it on a full node. */
export function isFull({ counters, guards }: Pick<Mount, "counters" | "guards">): boolean {
  return counters.connections >= guards.limits.socketsPerNodeMax;
}

/**
 * Counts and returns the refusal if the node is full. Other sessions can open while a handshake is decided, so a transport MUST call it
 * again before `openSession`, with no `await` in between.
 */
export function refuseIfFull(mount: Mount, transport: Handshake["transport"]): RefusedConnect | undefined {
  if (!isFull(mount)) return undefined;

  mount.guards.reports.exceeded("socketsPerNodeMax");
  countRefusal(mount, transport, "overloaded");
  return FULL;
}

/**
 * Decides about a handshake when the node has capacity for it. Counts refusals. Never rejects and never throws: when a
 * callback of the application crashes, the handshake is refused with 500. It creates a promise only if it has to wait.
 */
export function admitHandshake(mount: Mount, handshake: Handshake): MaybePromise<ConnectDecision> {
  const full = refuseIfFull(mount, handshake.transport);
  if (full !== undefined) return full;

  const { handshakes, connections } = mount.guards;
  const crowded = connections.refuseAddress(handshake);
  if (crowded !== undefined) return counted(mount, handshake, { kind: "refused", answer: crowded });

  return andThen(handshakes.acquire(handshake), (isGranted) => {
    if (!isGranted) return counted(mount, handshake, OVERLOADED);

    const watch = mount.socket.id === undefined ? undefined : mount.disconnects.watch();
    const release = (): void => {
      handshakes.release();
      // The transport opens the session in this turn.
      if (watch !== undefined) mount.disconnects.unwatchAfterTurn(watch);
    };

    let decision: MaybePromise<ConnectDecision>;
    try {
      decision = decideConnect(mount, handshake, watch);
    } catch (cause) {
      decision = crashed(mount, cause);
    }

    if (isPromise(decision)) {
      return inTime(mount, handshake, decision)
        .then((made) => counted(mount, handshake, made))
        .finally(release);
    }

    release();
    return counted(mount, handshake, decision);
  });
}

function crashed({ logger, path }: Mount, cause: unknown): ConnectDecision {
  logger.error("connect crashed", { path, error: stackOf(cause) });
  return { kind: "refused", answer: { status: 500 }, cause };
}

function counted(mount: Mount, handshake: Handshake, decision: ConnectDecision): ConnectDecision {
  if (decision.kind === "refused") countRefusal(mount, handshake.transport, resultOf(decision, handshake));
  return decision;
}

export function countRefusal(
  { counters, metrics }: Pick<Mount, "counters" | "metrics">,
  transport: Handshake["transport"],
  result: ConnectResult,
): void {
  counters.refused_connects_total++;
  metrics.connects[transport].add(result);
}

function resultOf({ token, answer: { status } }: RefusedConnect, handshake: Handshake): ConnectResult {
  if (token !== undefined) return "token_refused";
  if (status === 503 && handshake.gone.aborted) return "abandoned";
  if (status === 429 || status === 503) return "overloaded";
  return status === 500 ? "crashed" : "refused";
}

export function openSession(mount: Mount, accepted: AcceptedConnect, sink: Sink): Session {
  const permit = mount.guards.connections.acquire(accepted.user, accepted.address);
  const session = new Session(mount, accepted, sink, permit);
  mount.counters.connects_total++;
  mount.metrics.connects[accepted.transport].add("ok");

  const { credential } = accepted;
  if (mount.auth !== undefined && credential !== undefined) {
    session.attach(new SessionAuth(session, mount.auth, credential, accepted));
  }
  for (const listener of mount.sessionListeners) listener(session);

  // Since the decision, other sockets may have opened, or the token may have been revoked.
  if (permit === undefined) session.close(closeCodes.policyViolation, "too many connections");
  else session.attachment(SessionAuth)?.checkRevoked();

  applyDisconnects(mount, session, accepted);
  return session;
}

/** Closes a session whose id was disconnected during its handshake, or is disconnected before the other nodes know of its subscription. */
function applyDisconnects(
  { disconnects, pubsub, logger, path }: Mount,
  session: Session,
  { id, watch }: AcceptedConnect,
): void {
  if (id === undefined || watch === undefined || session.ended) return;

  const closeIfDisconnected = (since: number): void => {
    if (session.ended || !disconnects.has(id, since)) return;

    const fix =
      "if connect closes the user's older connections, call endpoint.disconnect before its first await, or at the sign-in";
    logger.warn("client was disconnected while it was connecting, so it connects again", { path, fix });
    session.close(closeCodes.goingAway, "disconnect");
  };

  // The session has subscribed. This only asks whether the other nodes know that.
  const announced = pubsub.subscribe(id, session);
  closeIfDisconnected(watch);
  if (announced === undefined) return;

  const next = disconnects.watch();
  void announced.then(() => {
    closeIfDisconnected(next);
    disconnects.unwatch(next);
  });
}

/** Waits until the application has decided, `connectTimeoutMs` is over, or the client has disconnected. */
function inTime(
  mount: Mount,
  handshake: Handshake,
  decision: Promise<ConnectDecision>,
): Promise<ConnectDecision> {
  const { clock, connectTimeoutMs, guards, path } = mount;
  return new Promise((resolve) => {
    // The first of the three decides. A later result of the application is dropped.
    let isSettled = false;
    const settle = (made: ConnectDecision): void => {
      isSettled = true;
      cancel();
      resolve(made);
    };

    const giveUp = (): void => settle(TOO_LATE);
    const cancel = clock.after(connectTimeoutMs, () => {
      guards.reports.exceeded("connectTimeoutMs", { path });
      giveUp();
    });

    decision.catch((cause: unknown) => crashed(mount, cause)).then(settle);

    // Most decisions settle in this turn. Watching the client would cost more than they do.
    setImmediate(() => {
      if (isSettled) return;
      const { gone } = handshake;
      if (gone.aborted) giveUp();
      else gone.addEventListener("abort", giveUp, { once: true });
    });
  });
}
