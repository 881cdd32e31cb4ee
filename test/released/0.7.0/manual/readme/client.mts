// client.mts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const poll = connect<App>("ws://localhost:4000/socket").channel("poll:lunch");
poll.onState(({ pizza, sushi }) => console.log(pizza, sushi));

await poll.join();
await poll.push("vote", { choice: "sushi" });
