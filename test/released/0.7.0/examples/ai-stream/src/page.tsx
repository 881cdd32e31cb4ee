import { createRoot } from "react-dom/client";
import { connect } from "simurgh/client";
import { Chat } from "./chat.tsx";
import type { App } from "./server.ts";

// In place of a sign-in, each browser keeps a secret. Its user is the hash of that secret.
const secret = localStorage.getItem("ai-secret") ?? crypto.randomUUID();
localStorage.setItem("ai-secret", secret);

const hash = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(secret));
const user = btoa(String.fromCharCode(...new Uint8Array(hash)));
const client = connect<App>("/socket", { params: { secret } });

const main = document.querySelector("main");
if (main === null) throw new Error("the page has no <main>");
const root = createRoot(main);

/** The address has the id of the chat, so a reload and a second tab find it. */
function showChat(): void {
  if (location.hash === "") history.replaceState(null, "", `#${crypto.randomUUID()}`);

  const id = location.hash.slice(1);
  root.render(<Chat key={id} client={client} topic={`assistant:${user}:${id}`} />);
}

addEventListener("hashchange", showChat);
showChat();
