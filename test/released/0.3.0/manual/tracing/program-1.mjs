import { connect } from "simurgh/client";

const room = connect("/socket").channel("room:lobby");
await room.join({ traceparent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01" });
await room.push("say", { body: "hello", traceparent: "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01" });
