import { connect } from "simurgh/client";
import type { Tick } from "./market.js";
import type { App } from "./server.js";

const prices = new Map<string, Tick>();
let newestAtMs = 0;
let ticksInSecond = 0;

const feed = connect<App>("/socket").channel("prices");
feed.on("tick", (tick) => {
  prices.set(tick.symbol, tick);
  newestAtMs = Math.max(newestAtMs, tick.atMs);
  ticksInSecond++;
});
feed.join();

function rowOf({ symbol, price }: Tick): HTMLTableRowElement {
  const row = document.createElement("tr");
  for (const text of [symbol, price.toFixed(2)]) row.insertCell().textContent = text;
  return row;
}

// The screen needs fewer updates than the feed has.
setInterval(() => {
  const sorted = [...prices.values()].sort((a, b) => a.symbol.localeCompare(b.symbol));
  document.querySelector("tbody")?.replaceChildren(...sorted.map(rowOf));
}, 100);

setInterval(() => {
  const ageS = ((Date.now() - newestAtMs) / 1_000).toFixed(1);
  const text = prices.size === 0 ? "Connecting…" : `${ticksInSecond} changes a second, ${ageS} s old`;
  document.querySelector("caption")?.replaceChildren(text);
  ticksInSecond = 0;
}, 1_000);
