import { connect } from "simurgh/client";

const room = connect("/socket").channel("room:lobby");
room.on("new_msg", ({ body }) => console.log(body));
room.onHistory(({ recovered }) => recovered || location.reload());
await room.join({ since: "-50" });
