// page.mts
import { connect } from "simurgh/client";
import type { App } from "./realtime.mts";

const chat = connect<App>("/socket").channel("chat:lobby");
chat.on("said", ({ body }) => console.log(body));
await chat.join();
