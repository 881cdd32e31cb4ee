// client.ts
import { ChannelError, connect } from "simurgh/client";
import type { App } from "./server.js";

export const client = connect<App>("ws://localhost:4000/socket");

// client.ts
const chat = client.channel("chat:lobby");
chat.on("said", ({ body }) => console.log(body));
await chat.join();

await chat.push("say", { body: "Hello!" });

{
try {
  await chat.push("say", { body: "" });
} catch (error) {
  if (error instanceof ChannelError) console.log(error.reason); // "invalid payload"
}
}

{
client.onStatus(() => {
  if (client.error?.isRefused) console.log("Please sign in.");
  else console.log(client.status); // "connecting", "open" or "closed"
});
}