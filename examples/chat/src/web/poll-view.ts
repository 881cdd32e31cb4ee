import { ChannelError } from "simurgh/client";
import type { Connection } from "./connection.js";
import { find, make } from "./dom.js";
import { numberText } from "./people-view.js";
import { isSameGuest } from "./same-guest.js";

const choices = ["Tea", "Coffee", "Juice"] as const;
/** A vote is usually counted within this time, and then needs no notice. */
const noticeAfterMs = 300;

/** Joins the poll, and shows its votes as they change. */
export function showPoll({ client }: Connection): void {
  const section = find("poll", HTMLElement);
  const status = find("poll-status", HTMLElement);
  const waiting = find("poll-waiting", HTMLElement);
  const poll = client.channel("poll", { timeoutMs: Infinity });
  let noticeTimer: number | undefined;

  function showWaiting(): void {
    const count = poll.pendingCount;
    const votes = count === 1 ? "1 vote is" : `${numberText(count)} votes are`;
    waiting.textContent = count === 0 ? "" : `${votes} waiting for the server.`;
  }
  poll.onPending(() => {
    if (poll.pendingCount > 0 && waiting.textContent === "") {
      noticeTimer ??= setTimeout(showWaiting, noticeAfterMs);
      return;
    }

    clearTimeout(noticeTimer);
    noticeTimer = undefined;
    showWaiting();
  });

  async function vote(choice: (typeof choices)[number]): Promise<void> {
    try {
      await poll.push("vote", { choice });
    } catch (error) {
      if (!(error instanceof ChannelError)) throw error;
      if (isSameGuest(error) && !error.mayHaveRun) return vote(choice);

      const outcome = error.mayHaveRun ? "may not have been counted" : "wasn't counted";
      const reason = isSameGuest(error) ? "your session has ended" : (error.reason ?? error.status);
      status.textContent = `Your vote for ${choice} ${outcome}: ${reason}.`;
      offerReloadIfOutdated();
    }
  }

  function offerReloadIfOutdated(): void {
    if (poll.error?.reason !== "outdated page") return;

    const button = make("button", { type: "button" }, "Reload");
    button.addEventListener("click", () => location.reload());
    status.replaceChildren("This page is out of date. ", button);
  }
  poll.onStatus(offerReloadIfOutdated);

  for (const choice of choices) {
    const count = make("strong");
    const unit = make("span", { className: "unseen" });
    const button = make("button", { type: "button" }, `${choice} `, count, unit);
    button.addEventListener("click", () => {
      status.textContent = "";
      void vote(choice);
    });
    find("poll-choices", HTMLElement).append(button);

    poll.onState((votes) => {
      const most = Math.max(1, ...Object.values(votes));
      count.textContent = numberText(votes[choice]);
      unit.textContent = votes[choice] === 1 ? " vote" : " votes";
      button.style.setProperty("--share", `${(100 * votes[choice]) / most}%`);
    });
  }

  // A node without a store refuses the join, and the poll stays hidden.
  poll.onState(() => {
    section.hidden = false;
  });
  poll.join().catch(() => {});
}
