import { createRequire } from "node:module";
import { type HTMLElement, Window } from "happy-dom";
import type { ReactNode } from "react";
import type { Root } from "react-dom/client";
import { onTestFinished } from "vitest";

/** Renders React components without a browser. */
export interface ReactPage {
  /** Renders and runs all effects. Undefined removes the content. */
  render(node: ReactNode): Promise<void>;
  readonly text: string;
  readonly container: HTMLElement;
  close(): Promise<void>;
}

/** Globals of a browser that React uses. Newer versions of Node have one of them. */
const names = ["window", "document", "navigator"] as const;

/** React's scheduler reads `window` in its tasks, and spreads them over many turns on a busy machine. */
function untilReactIsIdle(): Promise<void> {
  const reactDom = createRequire(import.meta.url).resolve("react-dom");
  const scheduler = createRequire(reactDom)("scheduler");
  return new Promise((resolve) => {
    scheduler.unstable_scheduleCallback(scheduler.unstable_IdlePriority, () => resolve());
  });
}

/** Opens an empty page. Other code in the process must not see the browser's globals, so `close` removes them, or else the end of the test. */
export async function openReactPage(): Promise<ReactPage> {
  const window = new Window();
  const before = names.map((name) => [name, Object.getOwnPropertyDescriptor(globalThis, name)] as const);
  for (const name of names) {
    Object.defineProperty(globalThis, name, { value: window[name], configurable: true });
  }
  const removeGlobals = async () => {
    await untilReactIsIdle();
    for (const [name, descriptor] of before) {
      if (descriptor) Object.defineProperty(globalThis, name, descriptor);
      else Reflect.deleteProperty(globalThis, name);
    }
  };
  onTestFinished(removeGlobals);

  const react = await import("react");
  /** React warns of changes outside of `act`, but the messages of a server come at any time. */
  const act = async (change: () => void) => {
    Object.assign(globalThis, { IS_REACT_ACT_ENVIRONMENT: true });
    await react.act(async () => change());
    Reflect.deleteProperty(globalThis, "IS_REACT_ACT_ENVIRONMENT");
  };
  const { createRoot } = await import("react-dom/client");
  const container = window.document.createElement("main");
  // A form outside the document cannot be submitted.
  window.document.body.append(container);
  // The types of happy-dom's elements differ.
  const root: Root = createRoot(container as unknown as Element);
  return {
    render: async (node) => act(() => root.render(node)),
    container,
    get text() {
      return container.textContent;
    },
    async close() {
      await act(() => root.unmount());
      await removeGlobals();
      await window.happyDOM.close();
    },
  };
}
