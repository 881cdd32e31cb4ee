import { connect } from "simurgh/client";

const auction = connect("/socket", { params: { name: "Ada" } }).channel("auction:1");
auction.onState(({ amount, by }) => console.log(amount, by));
auction.on("sold", ({ by }) => console.log(`sold to ${by}`));

await auction.join();
await auction.push("bid", { amount: 5 });
console.log(auction.state.amount); // 5 or more: the state arrives before the reply
