// client.ts
import { connect, presenceList } from "simurgh/client";
import type { App } from "./server.js";

const lobby = connect<App>("/socket", { params: { name: "Ada" } }).channel("chat:lobby");

const people = presenceList<{ status: string }>(lobby);
people.onChange(() => {
  for (const { key, metas } of people.entries) console.log(key, metas);
});
await lobby.join();

{
let status: "online" | "away" = "online"; // Update it when you push `set_status`.

await lobby.join(() => ({ status }));
}