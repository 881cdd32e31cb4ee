// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const lobby = connect<App>("/socket").channel("chat:lobby");
lobby.on("new_msg", ({ body }) => console.log(body));

// Not recovered: some missed messages are gone.
lobby.onHistory(({ recovered }) => recovered || location.reload());

await lobby.join({ since: "-50" }); // start with the latest 50
