// chat.mjs
import { Socket } from "phoenix"; // npm install phoenix

const socket = new Socket("ws://localhost:4000/socket");
socket.connect();

const lobby = socket.channel("chat:lobby");
lobby.on("said", ({ text }) => console.log(text));
lobby.join().receive("ok", () => lobby.push("say", { text: "Hello" }));
