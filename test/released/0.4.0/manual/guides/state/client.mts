// client.mts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const [, , name = "Ada", amount = "1"] = process.argv;
const client = connect<App>("ws://localhost:4000/socket", { params: { name } });

const auction = client.channel("auction:1");
auction.onState((state) => console.log(state));
auction.on("sold", ({ by }) => console.log(`sold to ${by}`));

await auction.join();
auction.push("bid", { amount: Number(amount) }).catch(({ reason }) => console.log(reason));
