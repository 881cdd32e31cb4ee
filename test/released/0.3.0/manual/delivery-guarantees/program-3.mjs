import { connect } from "simurgh/client";

const room = connect("/socket").channel("room:lobby");
room.on("new_msg", ({ body }) => console.log(body));
room.on("history", ({ recovered }) => recovered || location.reload());
await room.join({ since: "" });
await room.push("new_msg", { body: "Hello" });
