// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket", { params: { name: "Ada" } });

const show = client.channel("show:tonight");
show.onState(({ seats }) => console.log(seats));
await show.join();

await show.push("book", { seat: 7 }); // Rejects if the seat is taken.

{
await show.push("book", { seat: 8 }, {
  optimistic: (state) => ({ seats: { ...state.seats, 8: "Ada" } }),
});
}

{
show.on("applause", ({ from }) => console.log(`${from} claps`));
}