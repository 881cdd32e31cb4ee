/** The rows of the message list. The list is one Tab stop, and the arrow keys choose a row. */
import type { KeyboardEvent } from "react";

const rowsOf = (list: HTMLElement): HTMLElement[] => [...list.querySelectorAll("article")];

export function visibleRows(list: HTMLElement): HTMLElement[] {
  const [top, bottom] = [list.scrollTop, list.scrollTop + list.clientHeight];
  return rowsOf(list).filter(
    ({ offsetTop, offsetHeight }) => offsetTop + offsetHeight > top && offsetTop < bottom,
  );
}

export function moveBetweenRows(event: KeyboardEvent<HTMLElement>): void {
  const { key, target, currentTarget: list } = event;
  if (key !== "ArrowUp" && key !== "ArrowDown") return;
  if (target instanceof HTMLInputElement) return;

  const rows = rowsOf(list);
  const index = rows.findIndex((row) => row.contains(document.activeElement));
  const step = key === "ArrowUp" ? -1 : 1;
  const next = index === -1 ? visibleRows(list).at(step === 1 ? 0 : -1) : rows[index + step];
  if (!next) return;

  event.preventDefault();
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: "nearest" });
}
