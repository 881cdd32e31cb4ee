/** An application with a room and a history, and its user, for tests of what clients see when a store fails. */

import { channel, createEndpoint, type EndpointOptions, type Store, socket } from "simurgh";
import { connect } from "simurgh/client";
import { onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { MemoryLogger } from "../channels/node.js";
import { until } from "../wait.js";

const note = z.object({ text: z.string() });

const board = channel()
  .state(() => ({ texts: [] as string[] }))
  .join(() => {})
  .action("write", note, (room, { text }) => void room.state.texts.push(text));

const chat = channel<{ said: { text: string } }>()
  .history("said")
  .join(() => {})
  .on("say", note, (ch, payload) => ch.broadcast("said", payload));

export const notesApp = socket().channel("board:*", board).channel("chat:*", chat);

/** A node that does not listen yet. It stops when the test ends. */
export function createNotesNode(store: Store, options: Partial<EndpointOptions> = {}) {
  const logger = new MemoryLogger();
  const endpoint = createEndpoint({
    // The servers of the tests do not write to the disk.
    rooms: { acceptDataLoss: true },
    ...options,
    sockets: { "/socket": notesApp },
    store,
    logger,
  });
  onTestFinished(() => endpoint.stop());

  const countLines = (part: string) =>
    logger.lines.filter((line) => JSON.stringify(line).includes(part)).length;
  return { endpoint, logger, countLines };
}

export async function startNotesNode(store: Store, options?: Partial<EndpointOptions>) {
  const node = createNotesNode(store, options);
  const { port } = await node.endpoint.listen({ host: "127.0.0.1", port: 0 });
  return { ...node, port };
}

/** Joins `board:1` and `chat:1`. `heard` has the texts of the chat, and "told" for each gap. */
export async function startUser(port: number) {
  const client = connect<typeof notesApp>(`ws://127.0.0.1:${port}/socket`, {
    transport: WebSocket,
  });
  onTestFinished(() => client.disconnect());

  const [boardChannel, chatChannel] = [client.channel("board:1"), client.channel("chat:1")];
  const user = {
    heard: [] as string[],
    roomGaps: 0,
    texts: () => boardChannel.state?.texts,
    write: (text: string) => boardChannel.push("write", { text }),
    say: (text: string) => chatChannel.push("say", { text }),
  };

  boardChannel.on("room_gap", () => void user.roomGaps++);
  chatChannel.on("said", ({ text }) => void user.heard.push(text));
  chatChannel.onHistory(({ recovered }) => void (recovered || user.heard.push("told")));

  await Promise.all([boardChannel.join(), chatChannel.join()]);
  await until(() => user.texts(), "the room has a state");
  return user;
}

/** Writes each text to the board and the chat, and waits until the user has it from both. */
export async function pushBoth(
  user: Awaited<ReturnType<typeof startUser>>,
  ...texts: string[]
): Promise<void> {
  for (const text of texts) {
    await Promise.all([user.write(text), user.say(text)]);
    await until(() => user.heard.includes(text) && user.texts()?.includes(text), `"${text}" arrives`);
  }
}
