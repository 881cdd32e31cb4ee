// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket", { params: { name: "Ada" } });

const lobby = client.channel("chat:lobby");
lobby.on("said", ({ from, body }) => console.log(from, body));
await lobby.join();

const { length } = await lobby.push("say", { body: "Hello" });
