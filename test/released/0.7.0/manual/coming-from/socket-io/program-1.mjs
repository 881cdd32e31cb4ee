import { Server } from "socket.io"; // npm install socket.io

const io = new Server(4000);
io.use((socket, next) => {
  next(socket.handshake.auth.name ? undefined : new Error("no name"));
});
io.on("connection", (socket) => {
  const { name } = socket.handshake.auth;
  socket.on("enter", (room, callback) => {
    socket.join(room);
    callback({ you: name });
  });
  socket.on("say", ({ room, body }) => {
    io.to(room).emit("said", { from: name, body });
  });
  socket.on("typing", ({ room }) => {
    socket.to(room).emit("typing", { from: name });
  });
});
