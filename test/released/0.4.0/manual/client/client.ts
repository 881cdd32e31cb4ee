// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

export const client = connect<App>("/socket");

const chat = client.channel("chat:lobby");
chat.on("said", ({ body, at }) => console.log(body, new Date(at)));
await chat.join({ device: "phone" });
await chat.push("say", { body: "Hello!" });
