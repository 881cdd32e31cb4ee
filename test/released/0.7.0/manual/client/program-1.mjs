import { Socket } from "phoenix";

const socket = new Socket("ws://localhost:4000/socket");
socket.connect();

const lobby = socket.channel("chat:lobby");
lobby.on("said", ({ body }) => console.log(body));
lobby.join();
