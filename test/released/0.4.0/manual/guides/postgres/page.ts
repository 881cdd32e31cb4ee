// page.ts
import { connect } from "simurgh/client";
import type { App } from "./server.mts";

const bodies = new Map<number, string>();

function show(messages: { id: number; body: string }[]) {
  for (const { id, body } of messages) bodies.set(id, body);
  const items = [...bodies.values()].map((body) =>
    Object.assign(document.createElement("li"), { textContent: body }),
  );
  document.querySelector("ul")?.replaceChildren(...items);
}

const messages = connect<App>("ws://localhost:4000/socket").channel("messages");
messages.on("latest", ({ messages }) => show(messages));
messages.on("inserted", (message) => show([message]));
messages.join({ since: "" });
