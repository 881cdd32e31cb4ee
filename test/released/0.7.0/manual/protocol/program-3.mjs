import { Presence, Socket } from "phoenix";

const socket = new Socket("/socket");
socket.connect();
const channel = socket.channel("chat:lobby");

let unseen = 0;
channel.on("presence_state", () => {
  unseen = 0;
});

const presence = new Presence(channel);
const show = () => console.log("total", presence.list().length + unseen);
presence.onSync(show);

channel.on("presence_count", ({ keys }) => {
  unseen = keys - presence.list().length;
  show();
});

channel.join();
