// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

export const client = connect<App>("/socket");

const room = client.channel("room:lobby");
room.on("said", ({ body, at }) => console.log(body, new Date(at)));
await room.join({ device: "phone" });
await room.push("say", { body: "Hello!" });
