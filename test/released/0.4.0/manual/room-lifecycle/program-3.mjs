import { connect } from "simurgh/client";

const game = connect("/socket").channel("game:1");
game.onStatus(() => {
  if (game.hasEnded) console.log("final score", game.state);
});
await game.join();
