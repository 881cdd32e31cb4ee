import { useSyncExternalStore } from "react";

/** The same width as in `phone.css`. */
const narrow = matchMedia("(width < 52rem)");

function onChange(listener: () => void): () => void {
  narrow.addEventListener("change", listener);
  return () => narrow.removeEventListener("change", listener);
}

/** Whether the page has its layout for phones. */
export function useIsNarrow(): boolean {
  return useSyncExternalStore(onChange, () => narrow.matches);
}
