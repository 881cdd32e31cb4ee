import { build } from "esbuild";
import { Window } from "happy-dom";
import { compile } from "svelte/compiler";
import { onTestFinished } from "vitest";
import { root } from "../package/installed-package.js";

/** The globals of a browser that Svelte uses. Only the page sees them, because other tests share this process. */
const globals = [
  "window",
  "document",
  "navigator",
  "Node",
  "Element",
  "Text",
  "Comment",
  "CustomEvent",
] as const;

/** Compiles a component of Svelte, and mounts it without a browser until the test ends. */
export async function mountSvelte(source: string, props: object): Promise<{ readonly text: string }> {
  const component = compile(source, { name: "Page" }).js.code;
  const { outputFiles } = await build({
    stdin: {
      contents: `${component}
        import { mount, unmount } from "svelte";
        const page = mount(Page, { target: document.body, props });
        onEnd(() => unmount(page));`,
      resolveDir: root,
    },
    alias: { "simurgh/svelte": `${root}src/svelte.ts` },
    bundle: true,
    write: false,
    logLevel: "error",
  });

  const window = new Window();
  onTestFinished(() => window.happyDOM.close());

  // In development, Svelte replaces these methods by ones that read each item twice. Later tests in this process must not get them.
  const { includes, indexOf, lastIndexOf } = Array.prototype;
  onTestFinished(() => void Object.assign(Array.prototype, { includes, indexOf, lastIndexOf }));

  const run = new Function("props", "onEnd", ...globals, outputFiles[0]?.text ?? "");
  run(props, onTestFinished, ...globals.map((name) => window[name]));

  return {
    get text() {
      return window.document.body.textContent;
    },
  };
}
