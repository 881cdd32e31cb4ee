import { type App, createEndpoint } from "simurgh";
import { app } from "./socket.js";

export default (({ name, logger }) => {
  logger.info("starting", { name });
  return createEndpoint({ sockets: { "/socket": app } });
}) satisfies App;
