// page.mts
import { connect } from "simurgh/client";
import type { App } from "./realtime.mts";

const room = connect<App>("/socket").channel("room:lobby");
room.on("said", ({ body }) => console.log(body));
await room.join();
