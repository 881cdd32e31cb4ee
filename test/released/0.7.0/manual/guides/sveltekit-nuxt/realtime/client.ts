// realtime/client.ts
import { connect } from "simurgh/client";
import type { App } from "./socket.js";

export const client = connect<App>("/socket");
