/** As a `ref`, focuses an element when it appears. */
export function focusOnMount(element: HTMLElement | null): void {
  element?.focus();
}
