import { channel, socket } from "simurgh"; import { z } from "zod"; const served = channel<{ said: { body: string } }>().state(() => ({ x: 0 })).join(() => ({ you: "Ada" })) .on("say", z.object({ body: z.string() }), () => ({ id: 1 })).action("move", z.object({ x: z.number() }), () => {}); const app = socket().channel("board:*", served); type App = typeof app;

// client.ts
import { ChannelError, connect } from "simurgh/client";

const client = connect<App>("wss://example.com/socket", {
  token: async () => (await fetch("/session")).text(),
  params: { language: navigator.language },
});

{
const unsubscribe = client.onStatus(() => {
  document.body.classList.toggle("offline", client.status !== "open");
});
}

{
await fetch("/sign-out", { method: "POST" });
await client.renewToken();
}

{
client.disconnect();
}

{
const board = client.channel("board:1");

board.onStatus(() => {
  if (board.reply === undefined) document.querySelector("#notes")?.replaceChildren();
});
}

{
client.onStatus(() => {
  if (client.error?.reason === "outdated page") location.reload();
});
}

// client.ts
const board = client.channel("board:1");

{
const { you } = await board.join();
}

{
await board.rejoin({ password: "sesame" });
}

{
board.on("said", ({ body }) => console.log(body));
}

{
board.onState(({ x }) => console.log("now at", x));
console.log(board.state?.x);
}

{
board.onStatus(() => {
  if (board.hasEnded) console.log("Game over");
  else if (board.status === "closed") console.log(board.error?.reason);
});
}

{
board.leave();
}

{
const { id } = await board.push("say", { body: "Hello!" }, { timeoutMs: 5_000 });
}

{
addEventListener("pointermove", ({ pageX }) => {
  board.push("move", { x: pageX }, { latest: "my-piece" });
});
}

{
board.push("move", { x: 5 }, { optimistic: (state) => ({ ...state, x: 5 }) });
}

{
await board.push("say", { body: "" }).catch((error) => {
  if (error instanceof ChannelError) console.log(error.reason, error.issues);
});
}