/** A second application whose data is in `test/released`, with what rooms can do since 0.4.0. It shares the store of `stored-app.ts`. */

import { z } from "zod";
import type { EndpointOptions } from "../../../src/index.js";
import { nextJson, openWire, sendJson } from "../clients/wire-client.js";
import type { Release } from "./releases.js";
import { centuryMs, storedOptions, writtenAtMs } from "./stored-app.js";

/** The time of the node that writes. On the day of a test, nothing is due, and nothing has expired. */
export const playedAtMs = writtenAtMs + centuryMs;

/** The delay of a timer, and the time for which the node that writes waits for a member. */
export const waitMs = 60_000;

/** A state with this text needs a snapshot. */
export const largeText = "0123456789".repeat(1_610);

/** Redis and NATS hash such a name in their keys. */
export const longTopic = `game:${"long".repeat(50)}`;

export interface Game {
  log: string[];
  text: string;
  marks: Record<string, number>;
}

export const newGame = (): Game => ({ log: [], text: "", marks: {} });

export interface GameCode {
  /** How long a room waits for a member. */
  readonly afterMs: number;
  /** The side effect of each task. */
  perform(name: "work" | "mail" | "save", task: { topic: string; state: Game }): Promise<void>;
}

export function gamesApp(
  { channel, createEndpoint, socket }: Release,
  options: Partial<EndpointOptions>,
  { afterMs, perform }: GameCode,
) {
  const text = z.object({ text: z.string() });

  const game = channel<{ said: { text: string } }, { name: string }>()
    .history("said")
    .state(newGame)
    .join(() => {})
    .enter((room, { assigns }) => void room.state.log.push(`enter ${assigns.name}`))
    .leave({ afterMs }, (room, { assigns }) => void room.state.log.push(`leave ${assigns.name}`))
    .view((state, _assigns, { members }) => ({ log: state.log, players: members.map(({ user }) => user) }))
    .action("say", text, (room, { text }) => {
      room.state.log.push(text);
      room.broadcast("said", { text });
    })
    .action("write", text, (room, { text }) => {
      room.state.text += text;
    })
    .action("mark", text, (room, { text }) => {
      room.state.marks[text] = 1;
    })
    .action("unmark", text, (room, { text }) => {
      delete room.state.marks[text];
    })
    .action("schedule", (room) => room.after(waitMs, "ring", "bell"))
    .action("work", (room) => room.start("work", "job"))
    .action("mail", (room) => room.start("mail", "invoice"))
    .action("finish", (room) => {
      room.start("save");
      room.end();
    })
    .timer("ring", (room, key) => void room.state.log.push(`timer ${key}`))
    .task("work", async (task) => {
      await perform("work", task);
      await task.update((room) => void room.state.log.push(`attempt ${task.attempt} of ${task.key}`));
    })
    .task("mail", { retryMs: 0 }, (task) => perform("mail", task))
    .task("save", (task) => perform("save", task));

  const players = socket({
    connect: ({ params }) => ({ name: String(params.name) }),
    user: ({ assigns }) => assigns.name,
  });

  return createEndpoint({
    sockets: { "/socket": players.channel("game:*", game) },
    ...storedOptions,
    ...options,
  });
}

const frame = z.tuple([z.unknown(), z.unknown(), z.string(), z.string(), z.unknown()]);
const roomState = z.object({ epoch: z.string(), state: z.unknown() });

/** Joins a game, or returns to the one of an epoch. Resolves when the first state has arrived, or the refusal. */
export async function joinGame(port: number, topic: string, name: string, epoch?: string) {
  const wire = await openWire(port, `/socket/websocket?vsn=2.0.0&name=${name}`);
  await sendJson(wire, ["1", "1", topic, "phx_join", { phx_room: { epoch } }]);

  let reply: unknown;
  let shown: z.infer<typeof roomState> | undefined;

  while (reply === undefined || (Object(reply).status === "ok" && shown === undefined)) {
    const [, , , event, payload] = frame.parse(await nextJson(wire));
    if (event === "phx_reply") reply = payload;
    if (event === "room_state") shown = roomState.parse(payload);
  }
  return { reply, ...shown, close: () => wire.close() };
}
