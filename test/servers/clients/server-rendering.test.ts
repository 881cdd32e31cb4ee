import { expect, test } from "vitest";
import { startProgram } from "../../support/program.js";

/** A page with a client at the top of a module, as people write it. */
const page = `
import { createElement } from "react";
import { renderToString } from "react-dom/server";
import { connect, presenceList } from "simurgh/client";
import { useChannel, useConnectionError, useConnectionStatus, useEvent, useEventList, usePresence } from "simurgh/react";

const client = connect("/socket", { token: () => { throw new Error("no page") }, longPollFallbackMs: 1 });
const lobby = client.channel("room:lobby");
presenceList(lobby).onChange(() => {});
lobby.join().then(() => { throw new Error("joined without a page") });
lobby.push("say", { body: "hello" });

function Room() {
  const room = useChannel(client, "room:lobby", { since: "-50" });
  useEvent(room, "new_msg", () => {});
  const messages = useEventList(room, "new_msg");
  const people = usePresence(room);
  return [useConnectionStatus(client), room.status, messages.length, people.length, useConnectionError(client)].join(" ");
}
console.log(renderToString(createElement(Room)));
`;

test("the client and the React hooks do nothing while a server renders a page", async () => {
  const program = startProgram(process.execPath, ["--input-type=module", "-e", page]);
  // It ends by itself: there is no timer and no connection.
  expect(await program.ended).toEqual({ code: 0, signal: null });
  expect(program).toMatchObject({ stdout: "connecting joining 0 0 \n", stderr: "" });
});

test("a program that waits for a client without a page names the fix", async () => {
  const program = startProgram(process.execPath, [
    "--input-type=module",
    "-e",
    `import { connect } from "simurgh/client";
// As a development server does after changes.
for (let n = 0; n < 11; n++) await import(import.meta.resolve("simurgh/client") + "?" + n);
await connect("/socket").channel("room:lobby").join();`,
  ]);
  expect(await program.ended).toEqual({ code: 13, signal: null });
  expect(program.stderr).toContain("simurgh: pass a whole address, such as ws://localhost:4000/socket");
  expect(program.stderr).not.toContain("MaxListeners");
});
