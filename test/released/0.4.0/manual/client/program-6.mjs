import { connect } from "simurgh/client";

const chat = connect("/socket").channel("chat:lobby");
chat.on("new_msg", ({ body }) => console.log(body));
chat.onHistory(({ recovered }) => recovered || location.reload());
await chat.join({ since: "-50" });
