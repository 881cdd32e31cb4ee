import { Socket } from "phoenix";

const fetchToken = async () => (await fetch("/session", { method: "POST" })).text();

let token = await fetchToken();
const socket = new Socket("/socket", { authToken: () => token });
socket.connect();

const channel = socket.channel("chat:lobby");
channel.join();

export async function renew() {
  token = await fetchToken();
  channel.push("access_token", { access_token: token });
}
