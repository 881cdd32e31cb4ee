import { connect } from "simurgh/client";

const chat = connect("/socket").channel("chat:lobby");
const traceparent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01";

await chat.join({ traceparent });
await chat.push("say", { body: "hello", traceparent });
