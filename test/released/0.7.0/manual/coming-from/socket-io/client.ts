// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("/socket", { params: { name: "Ada" } });
const lobby = client.channel("chat:lobby");
lobby.on("said", ({ from, body }) => console.log(from, body));
const { you } = await lobby.join();
lobby.push("say", { body: `hello from ${you}` });
