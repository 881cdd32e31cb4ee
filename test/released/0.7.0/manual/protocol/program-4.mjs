import { Socket } from "phoenix";

const socket = new Socket("/socket");
socket.connect();

let epoch;
const game = socket.channel("game:1", () => ({ phx_room: { epoch } }));

game.on("room_state", (payload) => {
  epoch = payload.epoch;
});
// The dropped pushes time out.
game.on("phx_room_lost", () => game.pushBuffer.splice(0));
game.join().receive("error", ({ reason }) => {
  if (reason === "room ended") game.leave();
});
