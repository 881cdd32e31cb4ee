// app/actions.ts
"use server";

import { createPublisher } from "simurgh/publisher";
import type { App } from "../realtime/server.mjs";

const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

export async function sign(form: FormData) {
  // Anyone can call a server action. Check the user here.
  const text = String(form.get("text") ?? "").trim().slice(0, 200);
  if (text === "") return;

  await publisher.broadcast("guestbook", "signed", { id: crypto.randomUUID(), text });
}
