// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("/socket", { params: { user: "ada" } });
const orders = client.channel("orders:ada");
orders.on("created", ({ id }) => console.log("order", id));
await orders.join({ since: "-10" }); // replay the latest 10
