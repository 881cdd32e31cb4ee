/**
 * Ways to press a button twice by accident. Each waits between its two presses until the button is gone and another has taken its
 * place. The events carry their own times, so a slow machine doesn't turn them into two separate presses.
 */
import type { Locator } from "playwright-core";
import { expect } from "vitest";

type Gesture = (button: Locator, name: string) => Promise<void>;

interface Press {
  /** Milliseconds before the gesture's start. */
  readonly agoMs: number;
  readonly clickCount?: number;
}

async function untilGone(button: Locator): Promise<void> {
  await button.waitFor({ state: "detached" });
}

/** A press without a `clickCount` is a tap. */
function withPointer(first: Press, second: Press): Gesture {
  return async (button, name) => {
    const page = button.page();
    const devTools = await page.context().newCDPSession(page);
    const box = await button.boundingBox();
    if (box === null) throw new Error(`${name} isn't visible`);

    const point = { x: box.x + box.width / 2, y: box.y + box.height / 2 };
    const startMs = Date.now();

    async function press({ agoMs, clickCount }: Press): Promise<void> {
      const timestamp = (startMs - agoMs) / 1_000;

      if (clickCount === undefined) {
        await devTools.send("Input.dispatchTouchEvent", {
          type: "touchStart",
          touchPoints: [point],
          timestamp,
        });
        await devTools.send("Input.dispatchTouchEvent", { type: "touchEnd", touchPoints: [], timestamp });
        return;
      }
      for (const type of ["mousePressed", "mouseReleased"] as const)
        await devTools.send("Input.dispatchMouseEvent", {
          type,
          button: "left",
          clickCount,
          timestamp,
          ...point,
        });
    }

    await press(first);
    await untilGone(button);
    const textThere = () => page.evaluate(({ x, y }) => document.elementFromPoint(x, y)?.textContent, point);
    await expect.poll(textThere, { timeout: 15_000 }).toBe(name);
    await press(second);
  };
}

export const gestures: Record<string, Gesture> = {
  "a double click": withPointer({ agoMs: 200, clickCount: 1 }, { agoMs: 0, clickCount: 2 }),
  // The taps are slow, so that the page can't rely on the browser's count.
  "a double tap": withPointer({ agoMs: 450 }, { agoMs: 0 }),
  "an impatient click": withPointer({ agoMs: 2_000, clickCount: 1 }, { agoMs: 0, clickCount: 1 }),

  async "a held Enter, and more keys"(button) {
    const { keyboard } = button.page();
    await button.focus();

    await keyboard.down("Enter");
    await untilGone(button);
    await keyboard.down("Enter");
    await keyboard.up("Enter");
    for (const key of ["Enter", "Space"]) await keyboard.press(key);
  },
};
