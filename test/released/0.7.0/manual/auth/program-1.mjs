import { connect } from "simurgh/client";

async function token() {
  const response = await fetch("/session", { method: "POST" });
  if (!response.ok) throw new Error(`no session: HTTP ${response.status}`);

  return response.text();
}

export const client = connect("/socket", { token });
