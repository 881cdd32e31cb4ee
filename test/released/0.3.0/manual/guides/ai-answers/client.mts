// client.mts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const [, , id, question] = process.argv;
const answer = connect<App>("ws://localhost:4000/socket").channel(`answer:${id}`);

await answer.join();
if (question) await answer.push("ask", { question });

let printed = 0;
answer.onState(({ text, isDone }) => {
  process.stdout.write(text.slice(printed));
  printed = text.length;
  if (isDone) process.exit();
});
