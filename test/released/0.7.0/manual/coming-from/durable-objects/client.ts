// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const poll = connect<App>("/socket").channel("poll:lunch");
poll.onState(({ yes, no }) => console.log(yes, no));

await poll.join();
await poll.push("vote", { choice: "yes" });
