import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { compile } from "svelte/compiler";
import { describe, expect, it, onTestFinished } from "vitest";
import { compileScript, parse } from "vue/compiler-sfc";
import { silentLogger } from "../../src/system/logger.js";
import { checkRoom } from "../frameworks/checks.mjs";
import { createRooms } from "../frameworks/project/servers/endpoint.mjs";
import { startBrowser } from "../support/browser/browser.js";
import { root } from "../support/package/installed-package.js";
import { requireChromium } from "../support/servers.js";

const chromium = requireChromium();
const pages = join(root, "test/frameworks/project/web");

type Side = "server" | "client";

/** How each framework renders its page on the server, and hydrates it. */
const programs: Readonly<Record<string, Readonly<Record<Side, string>>>> = {
  React: {
    server: `import { createElement } from "react";
      import { renderToString } from "react-dom/server";
      import { Room } from "./react-room.jsx";
      export const render = () => renderToString(createElement(Room));`,
    client: `import { createElement, StrictMode } from "react";
      import { hydrateRoot } from "react-dom/client";
      import { Room } from "./react-room.jsx";
      hydrateRoot(root, createElement(StrictMode, null, createElement(Room)));`,
  },
  Vue: {
    server: `import { createSSRApp } from "vue";
      import { renderToString } from "vue/server-renderer";
      import Room from "./room.vue";
      export const render = () => renderToString(createSSRApp(Room));`,
    client: `import { createSSRApp } from "vue";
      import Room from "./room.vue";
      await connected;
      createSSRApp(Room).mount(root);`,
  },
  Svelte: {
    server: `import { render as renderComponent } from "svelte/server";
      import Room from "./room.svelte";
      export const render = () => renderComponent(Room).body;`,
    client: `import { hydrate } from "svelte";
      import Room from "./room.svelte";
      await connected;
      hydrate(Room, { target: root });`,
  },
};

/** The client is often connected before hydration. The first render must still match that of the server. */
const beforeHydration = `import { client } from "./client.js";
  const connected = new Promise((resolve) => client.onStatus(resolve));
  const root = document.getElementById("root");`;

function components(side: Side): Plugin {
  return {
    name: "components",
    setup({ onLoad }) {
      onLoad({ filter: /\.svelte$/ }, ({ path }) => ({
        contents: compile(readFileSync(path, "utf8"), { generate: side, dev: side === "client" }).js.code,
      }));
      onLoad({ filter: /\.vue$/ }, ({ path }) => {
        const { descriptor } = parse(readFileSync(path, "utf8"));
        return { contents: compileScript(descriptor, { id: "room", inlineTemplate: true }).content };
      });
    },
  };
}

async function bundle(contents: string, side: Side): Promise<string> {
  const flags = ["__VUE_OPTIONS_API__", "__VUE_PROD_DEVTOOLS__", "__VUE_PROD_HYDRATION_MISMATCH_DETAILS__"];
  const { outputFiles } = await build({
    stdin: { contents, resolveDir: pages },
    bundle: true,
    write: false,
    ...(side === "server"
      ? { platform: "node", format: "cjs" }
      : { format: "esm", conditions: ["development"] }),
    alias: Object.fromEntries(
      ["client", "react", "vue", "svelte"].map((name) => [`simurgh/${name}`, `${root}src/${name}.ts`]),
    ),
    define: Object.fromEntries(flags.map((flag) => [flag, "true"])),
    plugins: [components(side)],
    logLevel: "error",
  });
  return outputFiles[0]?.text ?? "";
}

async function renderOnServer(program: string): Promise<string> {
  const module = { exports: { render: async () => "" } };
  new Function("module", "require", await bundle(program, "server"))(module, createRequire(import.meta.url));
  return module.exports.render();
}

describe.skipIf(chromium.missing).each(Object.entries(programs))("a page of %s", (name, program) => {
  it("is rendered on the server, hydrates, waits for a topic, tries a corrected password and changes the topic", async () => {
    const rendered = await renderOnServer(program.server);
    expect(rendered).toContain("connecting, closed, 0 present, 0 heard []");

    // The React page has a client of its own.
    const prelude = name === "React" ? 'const root = document.getElementById("root");' : beforeHydration;
    const script = await bundle(prelude + program.client, "client");
    const html = `<!doctype html><link rel="icon" href="data:,"><div id="root">${rendered}</div><script type="module" src="/page.js"></script>`;

    const endpoint = createRooms((request, response) => {
      const isScript = request.url === "/page.js";
      response.setHeader("content-type", `${isScript ? "text/javascript" : "text/html"}; charset=utf-8`);
      response.end(isScript ? script : html);
    }, silentLogger);
    onTestFinished(() => endpoint.stop());
    const { port } = await endpoint.listen({ port: 0, host: "127.0.0.1" });

    const browser = await startBrowser(chromium.path);
    onTestFinished(() => browser.close());
    const { page, problems } = await browser.open(`http://127.0.0.1:${port}`);

    await checkRoom(page);
    expect(problems).toEqual([]);
  });
});
