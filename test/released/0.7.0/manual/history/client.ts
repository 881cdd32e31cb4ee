// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const lobby = connect<App>("/socket").channel("chat:lobby");
lobby.on("said", ({ body }) => console.log(body));

await lobby.join({ since: "-50" }); // the latest 50, then new ones

{
lobby.onHistory(({ recovered }) => {
  if (!recovered) location.reload();
});
}