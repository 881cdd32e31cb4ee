/**
 * When the focused element is removed, browsers drop the focus. This moves it to the closest
 * remaining ancestor with a `tabindex`, such as the message or the list. No key does harm there.
 */
export function keepFocus(): void {
  let path: HTMLElement[] = [];

  addEventListener("focusin", (event) => {
    path = event.composedPath().filter((target) => target instanceof HTMLElement);
  });

  new MutationObserver(() => {
    const isLost = path[0]?.isConnected === false && document.activeElement === document.body;
    if (!isLost) return;

    const heir = path.find(
      (element) => element.isConnected && element.hasAttribute("tabindex"),
    );
    heir?.focus({ preventScroll: true });
  }).observe(document.body, { childList: true, subtree: true });
}
