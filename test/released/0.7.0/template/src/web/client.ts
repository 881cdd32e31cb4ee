import { connect } from "simurgh/client";
import type { App } from "../server.ts";

export const client = connect<App>("/socket");
