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

// A deploy has migrated the room's state to a version that this page can't read.
poll.onStatus(() => {
  if (poll.error?.reason !== "outdated page") return;

  find(".poll").remove();
  find("#outdated").removeAttribute("hidden");
});
find("#reload").addEventListener("click", () => location.reload());

await poll.join();
