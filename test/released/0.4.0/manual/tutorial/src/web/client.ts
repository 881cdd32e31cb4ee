// src/web/client.ts
import { connect } from "simurgh/client";
import type { App } from "../server.ts";

export function signIn(name: string) {
  sessionStorage.setItem("name", name);
  const token = async () => {
    const response = await fetch(`/session?${new URLSearchParams({ name })}`);
    if (!response.ok) throw new Error(`sign-in failed: HTTP ${response.status}`);
    return response.text();
  };
  return { name, client: connect<App>("/socket", { token }) };
}

export type Session = ReturnType<typeof signIn>;
export type Client = Session["client"];

const name = sessionStorage.getItem("name");
/** The session of a tab that was reloaded. */
export const restored = name === null ? undefined : signIn(name);
