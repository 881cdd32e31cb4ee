import { Socket } from "phoenix";

const socket = new Socket("ws://localhost:4000/socket", { params: { name: "Ada" } });
socket.connect();

const lobby = socket.channel("chat:lobby");
lobby.on("new_msg", ({ body, from }) => console.log(from, body));
lobby.join();

lobby.push("new_msg", { body: "hello" });
lobby.push("count", {}).receive("ok", ({ sent }) => console.log(sent));
