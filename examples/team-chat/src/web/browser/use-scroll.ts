import {
  type RefObject,
  useCallback,
  useEffect,
  useLayoutEffect,
  useRef,
  useState,
} from "react";
import { visibleRows } from "./rows.js";

/** On a zoomed page, `scrollTop` can stop just short of the end. */
const slackPx = 2;

/** Where the list ended, and where its visible rows were. */
type Layout = { end: number; rows: { row: HTMLElement; top: number }[] };

export type Scroll = {
  /** For the scrolling element, which needs one child around its rows. */
  listRef: RefObject<HTMLDivElement | null>;
  isAtEnd: boolean;
  toEnd(): void;
};

const endOf = (list: HTMLElement): number => list.scrollHeight - list.clientHeight;

/** Undoes what has moved the rows since `before`, or follows the end if the reader was there. */
function restore(list: HTMLElement, before: Layout): void {
  const end = endOf(list);
  const wasAtEnd = list.scrollTop >= Math.min(before.end, end) - slackPx;
  const anchor = before.rows.find(({ row }) => row.isConnected);

  // Setting `scrollTop` interrupts the user's own scrolling, so it's set only after a change.
  if (wasAtEnd || !anchor) {
    if (end !== before.end) list.scrollTop = end;
  } else if (anchor.row.offsetTop !== anchor.top) {
    list.scrollTop += anchor.row.offsetTop - anchor.top;
  }
}

/** Keeps the reader's place in a list that changes. Not every browser does that by itself. */
export function useScroll(): Scroll {
  const listRef = useRef<HTMLDivElement>(null);
  const layout = useRef<Layout>({ end: 0, rows: [] });
  const [isAtEnd, setIsAtEnd] = useState(true);

  const keepPlace = useCallback(() => {
    const list = listRef.current;
    if (!list) return;
    restore(list, layout.current);

    const rows = visibleRows(list).map((row) => ({ row, top: row.offsetTop }));
    layout.current = { end: endOf(list), rows };
    setIsAtEnd(list.scrollTop >= endOf(list) - slackPx);
  }, []);

  useLayoutEffect(keepPlace);

  // Sizes also change without a render, as when a phone opens its keyboard.
  useEffect(() => {
    const list = listRef.current;
    if (!list) return;

    const sizes = new ResizeObserver(keepPlace);
    for (const element of [list, ...list.children]) sizes.observe(element);
    list.addEventListener("scroll", keepPlace);

    return () => {
      sizes.disconnect();
      list.removeEventListener("scroll", keepPlace);
    };
  }, [keepPlace]);

  function toEnd(): void {
    listRef.current?.scrollTo({ top: listRef.current.scrollHeight });
    keepPlace();
  }

  return { listRef, isAtEnd, toEnd };
}
