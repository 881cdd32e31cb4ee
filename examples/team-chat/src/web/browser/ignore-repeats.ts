/**
 * A button often removes its own row, and the next row's button takes its place. The second
 * half of a double click would press that one, so the whole page ignores it.
 */

const repeatMs = 500;
/** A finger doesn't land on the same pixel twice. */
const repeatPx = 32;

type Press = { control: Element | undefined; x: number; y: number; atMs: number };

export function ignoreRepeats(): void {
  let last: Press | undefined;

  function isRepeat({ detail, x, y, timeStamp }: MouseEvent): boolean {
    // `detail` counts the clicks in a row. It's 0 for a key, and can stay at 1 for taps.
    if (!last || detail === 0) return false;

    const isNear = Math.hypot(x - last.x, y - last.y) < repeatPx;
    return isNear && (detail > 1 || timeStamp - last.atMs < repeatMs);
  }

  function onMouse(event: MouseEvent): void {
    const { type, target, detail, x, y, timeStamp } = event;

    if (isRepeat(event)) {
      event.preventDefault();
      event.stopPropagation();
    } else if (type === "click") {
      const control = detail > 0 && target instanceof Element && target.closest("a, button");
      last = control ? { control, x, y, atMs: timeStamp } : undefined;
    }
  }

  // A repeated `mousedown` would move the focus to the other button.
  addEventListener("mousedown", onMouse, { capture: true });
  addEventListener("click", onMouse, { capture: true });

  // With a slow server, the row goes much later, perhaps just before an impatient click.
  new MutationObserver(() => {
    if (last?.control?.isConnected === false)
      last = { ...last, control: undefined, atMs: performance.now() };
  }).observe(document.body, { childList: true, subtree: true });

  // A held Enter would press whatever gets the focus next.
  addEventListener("keydown", (event) => {
    if (event.repeat && event.key === "Enter") event.preventDefault();
  });
}
