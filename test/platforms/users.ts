import { WebSocket } from "ws";
import { connect, presenceList } from "../../src/client-node.js";
import { ask } from "../support/http.js";
import { until } from "../support/wait.js";
import type { OnTestFinished } from "./instance.js";

async function signIn(port: number, name: string): Promise<string> {
  const answer = await ask(port, `/session?name=${name}`);
  if (answer.status !== 200) throw new Error(`sign-in failed with ${answer.status}`);
  return answer.body;
}

/** A user of the project's chat. It keeps its first token, so that every instance must accept the tokens of the others. */
export async function joinChat(port: number, name: string, onTestFinished: OnTestFinished) {
  const token = await signIn(port, name);
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token: () => token });
  onTestFinished(() => client.disconnect());

  const chat = client.channel("chat:lobby");
  const people = presenceList(chat);
  const received: string[] = [];
  chat.on("new_msg", (message) => received.push(Object(message).body));
  await chat.join();

  return { client, received, people, say: (body: string) => chat.push("new_msg", { body }) };
}

/** A connection that only answers pings. `closeCode` is undefined while it is open. */
export async function openSilent(port: number): Promise<{ readonly closeCode: number | undefined }> {
  const token = Buffer.from(await signIn(port, "silent")).toString("base64url");
  const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`, [
    "phoenix",
    `base64url.bearer.phx.${token}`,
  ]);

  const silent: { closeCode: number | undefined } = { closeCode: undefined };
  socket.on("error", () => socket.terminate());
  socket.on("close", (code) => {
    silent.closeCode = code;
  });

  await until(() => socket.readyState === WebSocket.OPEN, "the connection is open");
  return silent;
}
