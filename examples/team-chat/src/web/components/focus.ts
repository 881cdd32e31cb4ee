/** As a `ref`, focuses an element when it appears. */
export function focusOnMount(element: HTMLElement | null): void {
  element?.focus();
}

/** The same for an element that can appear late, when the user may be typing elsewhere. */
export function focusIfIdle(element: HTMLElement | null): void {
  if (document.activeElement?.matches("body, main, main h2")) element?.focus();
}
