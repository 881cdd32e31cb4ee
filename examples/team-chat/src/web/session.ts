/** Each tab has its own session, so you can try several users in one browser. */
import * as z from "zod/mini";
import type { Session } from "../shared.js";
import { parseStored } from "./parse.js";

const schema = z.object({
  user: z.string(),
  accountId: z.string(),
  token: z.string(),
  expiresAtMs: z.number(),
});

export function loadSession(): Session | undefined {
  try {
    const json = sessionStorage.getItem("session");
    return json === null ? undefined : parseStored(schema, json);
  } catch (cause) {
    console.warn("session not loaded:", cause);
    return undefined;
  }
}

/** If the browser refuses, the session lasts until the next reload. */
export function saveSession(session: Session | undefined): void {
  try {
    sessionStorage.removeItem("session");
    if (session) sessionStorage.setItem("session", JSON.stringify(session));
  } catch (cause) {
    console.warn("session not saved:", cause);
  }
}

/** Signs in. The error's message is for the user. */
export async function requestSession(form: Record<string, string>): Promise<Session> {
  const body = new URLSearchParams(form);
  const signal = AbortSignal.timeout(20_000);
  const response = await fetch("/session", { method: "POST", body, signal }).catch(
    (cause) => {
      const problem = "The server can't be reached. Check your connection, and try again.";
      throw new Error(problem, { cause });
    },
  );

  if (response.status === 401) throw new Error(await response.text());
  if (!response.ok) throw new Error("The server has a problem. Try again in a moment.");
  return response.json();
}

/** The server doesn't say why it refuses a token, but the session knows its own age. */
export function whyRefused({ expiresAtMs }: Session): string {
  return Date.now() >= expiresAtMs
    ? "You were signed out because your session has expired."
    : "You were signed out because the server no longer accepts your session.";
}
