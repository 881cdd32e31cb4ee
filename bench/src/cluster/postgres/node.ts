import { setTimeout as pause } from "node:timers/promises";
import { cpuSeconds, serve } from "../../process.js";
import { percentile } from "../../stats.js";
import { type Carrier, type CarrierName, type Message, startCarrier } from "./carriers.js";

/** Fills the JSON of a message to about 120 bytes. */
const BODY = "x".repeat(64);

/** After this time without an arrival, the missing messages count as lost. */
const SILENCE_MS = 3_000;

/** What has come from other nodes since the last report. */
export interface Arrivals {
  readonly count: number;
  /** Messages that came after a later one of the same sender, or twice. */
  readonly outOfOrder: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
}

let carrier: Carrier | undefined;
let sent = 0;
let latenciesMs: number[] = [];
let outOfOrder = 0;
let onArrival = () => {};
const highestBySender = new Map<number, number>();

/** The same clock in all processes. */
const nowUs = () => Number(process.hrtime.bigint()) / 1_000;

function send(dueUs: number): void {
  carrier?.send({ from: process.pid, n: sent++, dueUs: Math.round(dueUs), body: BODY });
}

function receive({ from, n, dueUs }: Message): void {
  if (from === process.pid) return;

  if (n > (highestBySender.get(from) ?? -1)) highestBySender.set(from, n);
  else outOfOrder++;

  latenciesMs.push((nowUs() - dueUs) / 1_000);
  onArrival();
}

async function sendPaced(perSecond: number, count: number): Promise<void> {
  const gapUs = 1e6 / perSecond;
  // Otherwise all nodes would send at the same moments.
  const startUs = nowUs() + Math.random() * gapUs;

  for (let index = 0; index < count; index++) {
    const dueUs = startUs + index * gapUs;
    while (nowUs() < dueUs) await pause(Math.max(1, (dueUs - nowUs()) / 1_000));
    send(dueUs);
  }
}

/** Also resolves if nothing has arrived for `SILENCE_MS`. */
function waitFor(count: number): Promise<void> {
  return new Promise((resolve) => {
    let before = latenciesMs.length;
    const timer = setInterval(() => {
      if (latenciesMs.length === before) end();
      before = latenciesMs.length;
    }, SILENCE_MS);

    const end = (): void => {
      clearInterval(timer);
      onArrival = () => {};
      resolve();
    };
    onArrival = () => {
      if (latenciesMs.length >= count) end();
    };
    onArrival();
  });
}

function report(): Arrivals {
  const arrivals = {
    count: latenciesMs.length,
    outOfOrder,
    p50Ms: percentile(latenciesMs, 0.5),
    p99Ms: percentile(latenciesMs, 0.99),
  };

  latenciesMs = [];
  outOfOrder = 0;
  return arrivals;
}

serve(async (request) => {
  const count = Number(request.count);

  switch (request.ask) {
    case "start":
      carrier = await startCarrier(request.carrier as CarrierName, String(request.url)); // `withTraffic` sends a name.
      return undefined;
    case "listen":
      carrier?.listen(receive);
      return undefined;
    case "burst":
      for (let index = 0; index < count; index++) send(nowUs());
      return undefined;
    case "paced":
      return sendPaced(Number(request.perSecond), count);
    case "wait":
      return waitFor(count);
    case "report":
      return report();
    case "cpu":
      return cpuSeconds();
    default:
      throw new Error(`unknown request ${JSON.stringify(request)}`);
  }
});
