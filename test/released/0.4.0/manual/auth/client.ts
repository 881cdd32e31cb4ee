// client.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

// The client calls this before each connection, and before the token expires.
async function token() {
  const response = await fetch("/session", { method: "POST" });
  if (!response.ok) throw new Error(`no session: HTTP ${response.status}`);

  return response.text();
}

export const client = connect<App>("/socket", { token });
