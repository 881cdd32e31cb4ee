import { bindChannel } from "simurgh/bindings";
import { connect } from "simurgh/client";

const client = connect("/socket");
const lobby = bindChannel(client, "chat:lobby", { since: "-50" });

const stop = lobby.eventList("said").subscribe((messages) => console.log(messages));
await lobby.push("say", { body: "Hello!" });
stop();
