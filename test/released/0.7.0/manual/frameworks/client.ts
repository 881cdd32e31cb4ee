// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

export const client = connect<App>("/socket");
