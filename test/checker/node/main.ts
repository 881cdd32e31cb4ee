/** The program of a node: an ordinary application, with default timeouts. `releases.ts` bundles it with a release. */

import { createEndpoint, lineLogger, socket } from "simurgh";
import { watchStalls } from "../stall-watch.js";
import { withoutStoredRevocations } from "./forgetful-store.js";
import {
  type ClockJump,
  historyLimits,
  type NodeMessage,
  type NodePart,
  type NodeSettings,
  type PartHost,
} from "./messages.js";
import { withoutVersionCheck } from "./unchecked-store.js";
import { setClockOffset } from "./wall-clock.js";

const settings: NodeSettings = JSON.parse(process.argv[2] ?? "");

const host: PartHost = {
  ...settings,
  room: (topic) => endpoint.room(topic),
  callRoom: (topic, action, payload) => endpoint.room(topic).call(action, payload),
};

function tell(message: NodeMessage): void {
  process.send?.(message);
}

async function loadPart([name, partSettings]: [string, object]): Promise<NodePart> {
  const { default: createPart } = await import(`./parts/${name}.ts`);
  return createPart(partSettings, host);
}

// No node outlives the checker.
process.on("disconnect", () => process.exit(1));

setClockOffset(settings.clockOffsetMs);
process.on("message", ({ clockOffsetMs }: ClockJump) => setClockOffset(clockOffsetMs));

const parts = await Promise.all(Object.entries(settings.parts).map(loadPart));

const withUsers = {
  connect: ({ params }: { params: Record<string, unknown> }) => ({ user: String(params.user) }),
  user: ({ assigns }: { assigns: { user: string } }) => assigns.user,
};

const auth = parts.find((part) => part.auth !== undefined)?.auth;
const withoutAuth = parts.some(({ hasUsers }) => hasUsers) ? withUsers : {};

let app = auth === undefined ? socket(withoutAuth) : socket({ auth });
for (const [pattern, channel] of parts.flatMap(({ channels = {} }) => Object.entries(channels))) {
  app = app.channel(pattern, channel);
}

const options = Object.assign({}, ...parts.map((part) => part.options));
if (options.store !== undefined) {
  if (settings.defects.includes("no-version-check")) options.store = withoutVersionCheck(options.store);
  if (settings.defects.includes("no-stored-revocations"))
    options.store = withoutStoredRevocations(options.store);
}

const endpoint = createEndpoint({
  name: settings.name,
  sockets: { "/socket": { socket: app, longpoll: true } },
  secretKeyBase: "the same secret on all nodes of the checker",
  logger: lineLogger({ level: settings.logLevel, format: "json" }),
  history: historyLimits,
  // The balancer of the checker asks twice a second.
  drain: { noticeMs: 700 },
  ...options,
});

process.once("SIGTERM", async () => {
  await endpoint.drain();
  await endpoint.stop();
  process.exit(0);
});

tell({ type: "loaded" });
const { port, healthPort } = await endpoint.listen({
  host: "127.0.0.1",
  port: 0,
  healthPort: settings.hasHealthPort ? 0 : undefined,
});
tell({ type: "listening", port, healthPort });

watchStalls((fromMs, untilMs) => tell({ type: "stalled", fromMs, untilMs }));
