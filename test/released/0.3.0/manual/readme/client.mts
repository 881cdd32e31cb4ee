// client.mts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const vase = connect<App>("ws://localhost:4000/socket").channel("auction:vase");
vase.onState(({ amount }) => console.log("highest bid:", amount));
vase.on("sold", ({ amount }) => console.log("sold for", amount));

await vase.join();
await vase.push("bid", { amount: 50 });
