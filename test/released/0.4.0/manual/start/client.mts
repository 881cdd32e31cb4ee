// client.mts
import { createInterface } from "node:readline";
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const lobby = connect<App>("ws://localhost:4000/socket").channel("chat:lobby");
lobby.on("said", ({ body }) => console.log(`> ${body}`));

const { topic } = await lobby.join();
console.log(`You are in ${topic}. Write something.`);

createInterface(process.stdin).on("line", (body) => lobby.push("say", { body }));
