import type { CounterName } from "../report/metrics.js";
import type { AssertResult } from "../report/report.js";
import type { LoadPlan } from "../scenario/plan.js";
import type { RunFacts } from "./make-report.js";

/** Share of the clients that may be reconnecting when publishing ends. */
const returningShare = 0.01;
/** Share of the messages that may stay unsent. */
const unsentShare = 0.1;

/** What to do about failures of clients. */
const advice: readonly (readonly [failure: RegExp, text: string])[] = [
  [/EMFILE/, "Each client needs an open file: raise the limit with ulimit -n."],
  [/EADDRNOTAVAIL/, "All local ports are in use: connect from more addresses with --source."],
  [/status (200|404)/, "Does the URL have the path of the socket, such as /socket?"],
  [/status 40[13]/, "Does the server need a token? Set tokens in the scenario to give each client its own."],
  [/connect: (closed|ECONNRESET)/, "Does the server need wss://?"],
  [/WRONG_VERSION_NUMBER/, "Does the server need ws://?"],
  [/CERT|VERIFY/, "Set NODE_EXTRA_CA_CERTS to the server's certificate file."],
];

/** The end of a reason: the most frequent failure whose name matches, and what to do about it. */
function causeOf({ collector }: RunFacts, names: RegExp): string {
  const most = collector.failures().find(({ name }) => names.test(name));
  if (most === undefined) return ".";
  const [, text] = advice.find(([failure]) => failure.test(most.name)) ?? [];
  return `: ${most.name} (${most.count} times).${text === undefined ? "" : ` ${text}`}`;
}

/** Why a run failed, the most important reason first. Empty: it passed. */
export function failureReasons(run: RunFacts, asserts: readonly AssertResult[]): string[] {
  const { plan, ended, failedHooks } = run;
  if (ended === "no client joined")
    return [`No client joined${causeOf(run, /./)}`, ...failedAsserts(asserts)];
  // An assertion about a metric replaces the default check of that metric.
  const isAsserted = (metric: string) => asserts.some(({ text }) => text.split(/[^\w.]/)[0] === metric);
  return [
    ...(ended === "interrupted"
      ? ["The run was interrupted. The figures cover the run up to that point."]
      : []),
    ...(ended === "workers lost" ? ["A worker was lost. Its clients are missing from that point on."] : []),
    ...shortfalls(run).flatMap(([metric, reason]) => (isAsserted(metric) ? [] : [reason])),
    ...(ended === "done" ? skippedEvents(plan) : []),
    ...failedHooks.map((hook) => `A hook failed: ${hook}.`),
    ...failedAsserts(asserts),
  ];
}

function failedAsserts(asserts: readonly AssertResult[]): string[] {
  const failed = asserts.filter(({ passed }) => !passed);
  return failed.map(({ text, value }) =>
    value === null ? `Nothing was measured for ${text}.` : `${text} failed: the value was ${value}.`,
  );
}

/** The checks that the run did what its scenario says, by metric. */
function shortfalls(run: RunFacts): [CounterName | "joined" | "joinedAtEnd", string][] {
  const { plan, collector, joinedAtGo, joinedAtEnd } = run;
  const found: ReturnType<typeof shortfalls> = [];
  const [connection, publish] = [/^(conn|join|channel)/, /^publish/].map((names) => causeOf(run, names));
  if (joinedAtGo < plan.connections) {
    found.push(["joined", `Only ${joinedAtGo} of ${plan.connections} clients joined${connection}`]);
  }
  const absent = joinedAtGo - joinedAtEnd;
  // Churn disconnects as many clients in the last second.
  if (absent > Math.max(plan.churn, joinedAtGo * returningShare)) {
    const what = `${absent} of ${joinedAtGo} clients were not joined when publishing ended`;
    found.push(["joinedAtEnd", `${what}${connection}`]);
  }
  const roomFault = divergence(run);
  if (roomFault !== undefined) found.push(["diverged", roomFault]);
  if (plan.publish === null) return found;
  const { published, unsent, delivered, replies, publishErrors } = collector.counters;
  if (published === 0 || unsent > (published + unsent) * unsentShare) {
    found.push(["unsent", `Only ${published} of ${published + unsent} messages were sent.`]);
  } else if (plan.publish.expect === "broadcast") {
    if (delivered === 0)
      found.push(["delivered", `None of ${published} messages reached any client${publish}`]);
  } else if (publishErrors >= (plan.publish.expect === "none" ? published : replies)) {
    found.push(["publishErrors", `The server accepted none of ${published} messages${publish}`]);
  } else if (plan.publish.expect === "change" && delivered === 0) {
    const fix = 'If no other client is in the room, or sees the changes, set publish.expect to "reply".';
    found.push(["delivered", `None of ${published} actions changed the state of another client. ${fix}`]);
  }
  return found;
}

/** Why the clients of the rooms did not end with the same state. */
function divergence({ collector }: RunFacts): string | undefined {
  const { states, compared, diverged } = collector.counters;
  if (diverged === 0) return undefined;
  if (states === 0) return "No client received a state. If the topic is not a room, remove topics.room.";

  const what = `${diverged} of ${compared} clients did not end with the same state as the rest of their room.`;
  return `${what} If the room has a view, set topics.room to { views: true }.`;
}

/** Hooks and storms that were planned after the end of publishing. */
function skippedEvents({ hooks, storms, durationMs }: LoadPlan): string[] {
  const planned = [...hooks, ...storms.map(({ atMs }) => ({ atMs, name: "storm" }))];
  return planned
    .filter(({ atMs }) => atMs >= durationMs)
    .map(({ name, atMs }) => {
      return `"${name}" did not run, because it was scheduled at ${atMs / 1_000} s, but publishing ended after ${durationMs / 1_000} s.`;
    });
}
