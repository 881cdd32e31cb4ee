// server.mjs
// npm install express
import express from "express";
import { createEndpoint } from "simurgh";
import { realtime } from "./realtime.mts";

const app = express();
app.post("/orders", (request, response) => {
  endpoint.broadcast("chat:lobby", "said", { body: "a new order" });
  response.sendStatus(201);
});

const endpoint = createEndpoint({ sockets: { "/socket": realtime }, http: app });
await endpoint.listen({ port: 4000 });

// server.mjs
app.use("/packages/simurgh", express.static("node_modules/simurgh/dist"));
