// client.mts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const game = connect<App>("ws://localhost:4000/socket").channel("game:1");
game.onState(({ red, blue }) => console.log(`${red} : ${blue}`));
game.on("over", (score) => console.log("final score:", score));

await game.join();
await game.push("pull", { team: "red" });
