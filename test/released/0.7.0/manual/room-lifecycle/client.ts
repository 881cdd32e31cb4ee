import { connect } from "simurgh/client"; import type { App } from "./server.js"; const quiz = connect<App>("/socket").channel("quiz:K7PX");

// client.ts
quiz.onStatus(() => {
  if (quiz.hasEnded) console.log("final state", quiz.state);
});
