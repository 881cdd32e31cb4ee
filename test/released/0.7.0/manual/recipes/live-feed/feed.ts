// feed.ts
import { connect } from "simurgh/client";
import type { App, Entry } from "./server.js";

const client = connect<App>("ws://localhost:4000/socket");

export async function follow(name: string, render: (entries: Entry[]) => void) {
  const feed = client.channel(`feed:${name}`);
  let entries: Entry[] = [];

  feed.on("entry", (entry) => {
    entries = [entry, ...entries].slice(0, 200);
    render(entries);
  });

  // Some missed entries are gone, and the rest will follow. Don't show a list with a gap.
  feed.onHistory(({ recovered }) => {
    if (recovered) return;

    entries = [];
    render(entries);
  });

  await feed.join({ since: "-20" });
}
