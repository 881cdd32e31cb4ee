import { lineLogger } from "simurgh";

const logger = lineLogger();
process.on("unhandledRejection", (error) => {
  logger.error("unhandled rejection", { error: error?.stack });
});
process.on("uncaughtException", (error) => {
  logger.error("uncaught exception", { error: error.stack });
});
