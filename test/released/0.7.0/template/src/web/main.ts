import { client } from "./client.ts";

function find(selector: string): Element {
  const element = document.querySelector(selector);
  if (!element) throw new Error(`index.html has no ${selector}`);

  return element;
}

const status = find("#status");
client.onStatus(() => {
  status.className = client.status;
  status.textContent = client.status === "open" ? "Connected" : "Connecting…";
});

const poll = client.channel("poll:lunch");

for (const choice of ["pizza", "sushi", "tacos"] as const) {
  find(`#${choice}`).addEventListener("click", () => poll.push("vote", { choice }));

  poll.onState((state) => {
    find(`#${choice} b`).textContent = String(state[choice]);
  });
}

await poll.join();
