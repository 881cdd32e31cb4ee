import type * as released from "phoenix-load";
import type { Accepts, Has } from "../type-checks.js";

export { type AssertResult, type CounterName, type Distribution, type Duration, type HookPlan, type LatencyName, type LoadLimits, type LoadPlan, type LoadReport, type LoadScenario, type PresencePlan, type PublishPlan, type RampSteps, type RoomPlan, type RunEnd, type RunEvent, type RunResult, type SearchPlan, type SearchReport, type SlowPlan, type StormPlan, type TimelinePoint, type TopicPlan, type WorkerReport } from "phoenix-load";

export type Members = [
  Has<released.AssertResult, "passed" | "text" | "value">,
  Accepts<released.CounterName, "afterDeadline" | "bytesIn" | "bytesOut" | "channelErrors" | "compared" | "connectErrors" | "connects" | "delivered" | "disconnects" | "diverged" | "duplicated" | "expected" | "foreign" | "heartbeatErrors" | "heartbeats" | "joinErrors" | "joins" | "late" | "leaves" | "lost" | "lostAtJoin" | "lostDisconnect" | "lostKill" | "lostSlow" | "lostSteady" | "notRecovered" | "otherMessages" | "presence" | "presenceBytes" | "protocolErrors" | "publishErrors" | "published" | "reconnects" | "reordered" | "replies" | "states" | "unanswered" | "unchanged" | "unsent">,
  Has<released.Distribution, "count" | "max" | "mean" | "min" | "p50" | "p90" | "p99" | "p999">,
  Has<released.HookPlan, "at" | "disruptive" | "kill" | "name" | "run" | "signal">,
  Accepts<released.LatencyName, "broadcast" | "change" | "connect" | "heartbeat" | "join" | "reconnect" | "reply" | "sendLag" | "slow" | "transit">,
  Has<released.LoadLimits, "connect" | "join" | "late" | "ramp" | "settle">,
  Has<released.LoadPlan, "asserts" | "authToken" | "churn" | "connections" | "durationMs" | "headers" | "heartbeatMs" | "hooks" | "limits" | "longPollShare" | "name" | "params" | "presence" | "publish" | "ramp" | "search" | "seed" | "slow" | "sources" | "storms" | "tokens" | "topics" | "urls" | "vsn">,
  Has<released.LoadReport, "asserts" | "ended" | "events" | "failures" | "format" | "histograms" | "machine" | "measuredFromS" | "measuredToS" | "name" | "result" | "scenario" | "search" | "startedAt" | "timeline" | "totals" | "version" | "warnings" | "workers">,
  Has<released.LoadScenario, "assert" | "authToken" | "churn" | "connections" | "duration" | "headers" | "heartbeat" | "hooks" | "limits" | "longPollShare" | "name" | "params" | "presence" | "publish" | "ramp" | "search" | "seed" | "slow" | "sources" | "storms" | "tokens" | "topics" | "url" | "vsn">,
  Has<released.PresencePlan, "event" | "payload">,
  Has<released.PublishPlan, "arrivals" | "bytes" | "echo" | "event" | "expect" | "payload" | "rate" | "thinkTime">,
  Has<released.RampSteps, "every" | "step">,
  Has<released.RoomPlan, "diffs" | "views">,
  Accepts<released.RunEnd, "done" | "interrupted" | "no client joined" | "workers lost">,
  Has<released.RunEvent, "atS" | "kind" | "name" | "result">,
  Has<released.RunResult, "failedBecause" | "limit" | "text">,
  Has<released.SearchPlan, "bound" | "from" | "runs" | "to" | "what">,
  Has<released.SearchReport, "best" | "bound" | "tries" | "what">,
  Has<released.SlowPlan, "pause" | "share">,
  Has<released.StormPlan, "at" | "share">,
  Has<released.TimelinePoint, "counters" | "cpuMax" | "fromS" | "joined" | "joinedMin" | "latencies" | "loopMaxMs" | "open" | "toS">,
  Has<released.TopicPlan, "clientsPerTopic" | "history" | "join" | "name" | "perClient" | "room">,
  Has<released.WorkerReport, "clients" | "clockErrorUs" | "cpuMax" | "cpuMean" | "host" | "loopMaxMs" | "loopP99Ms" | "pid" | "rssBytesMax" | "worker">,
];
