import { Socket } from "phoenix";

const fetchToken = async () => (await fetch("/session", { method: "POST" })).text();

const socket = new Socket("/socket", { authToken: await fetchToken() });
socket.connect();

const channel = socket.channel("chat:lobby");
channel.join();

async function renew() {
  channel.push("access_token", { access_token: await fetchToken() });
}
