import { Socket } from "phoenix";

const socket = new Socket("/socket");
socket.connect();

let since = ""; // "-50": start with the latest 50 messages
const channel = socket.channel("chat:lobby", () => ({ since }));

channel.onMessage = (_event, payload, ref) => {
  if (/^[a-z]/.test(ref ?? "")) since = ref;
  return payload;
};
channel.on("history", ({ recovered }) => recovered || location.reload());

channel.join(120_000);
