/** The bundlers and frameworks that `npm run test:frameworks` tries. Each gets its own copy of the folder `project`. */
import assert from "node:assert/strict";
import { checkBindings, checkEdits, checkRoom } from "./checks.mjs";
import { checkGuide } from "./full-stack.mjs";
import { checkNest, checkWorkspace } from "./servers.mjs";

/**
 * @typedef {(page: import("playwright-core").Page) => Promise<void>} Check
 *
 * @typedef {object} Project
 * @property {(command: string) => Promise<void>} run runs a command of an installed package
 * @property {(server: string, mode: "development" | "production", check: Check) => Promise<void>} visit starts a program of
 *   `project/servers` with its arguments, and opens its page
 * @property {(count: number, check: (tabs: import("playwright-core").Page[]) => Promise<void>) => Promise<void>} withTabs opens
 *   empty tabs, whose consoles must stay free of errors and warnings
 *
 * @typedef {object} Toolchain
 * @property {readonly string[]} packages
 * @property {string} [template] the folder to copy instead of `project`
 * @property {(project: Project) => Promise<void>} test
 */

const react = ["react@latest", "react-dom@latest"];
const react18 = ["react@18", "react-dom@18"];

/**
 * Vite with React, Vue and Svelte: the built page, and that of the development server.
 *
 * @param {readonly string[]} packages
 * @returns {Toolchain}
 */
function vite(packages, sveltePage = "svelte") {
  return {
    packages,
    async test({ visit }) {
      await visit("vite.mjs react @vitejs/plugin-react", "production", checkRoom);
      await visit("vite.mjs react @vitejs/plugin-react", "development", checkEdits);

      for (const mode of /** @type {const} */ (["production", "development"])) {
        await visit("vite.mjs vue @vitejs/plugin-vue", mode, checkRoom);
        await visit(`vite.mjs ${sveltePage} @sveltejs/vite-plugin-svelte`, mode, checkRoom);
      }
    },
  };
}

/**
 * @param {"turbopack" | "webpack"} bundler
 * @returns {Toolchain}
 */
function next(bundler) {
  return {
    packages: ["next@latest", ...react],
    async test({ run, visit }) {
      await run(`next build --${bundler}`);
      await visit(`next.mjs ${bundler}`, "production", async (page) => {
        const rendered = await (await fetch(page.url())).text();
        assert.match(rendered, /connecting, closed, 0 present/);
        await checkRoom(page);
      });
      await visit(`next.mjs ${bundler}`, "development", checkEdits);
    },
  };
}

/**
 * A command that writes the script `out/page.js`.
 *
 * @param {readonly string[]} packages
 * @param {string} command
 * @param {Check} check
 * @returns {Toolchain}
 */
function bundler(packages, command, check = checkRoom) {
  return {
    packages,
    async test({ run, visit }) {
      await run(command);
      await visit("bundle.mjs", "production", check);
    },
  };
}

/**
 * The bundler of React Native, with its Babel preset. The result runs in the browser.
 *
 * @param {string} version
 * @param {string} reactNativeVersion
 */
function metro(version, reactNativeVersion) {
  const transformer = `@react-native/metro-babel-transformer@${reactNativeVersion}`;
  const packages = [`metro@${version}`, transformer, "@babel/core@7", "@babel/runtime@7", ...react18];
  return bundler(
    packages,
    "metro build web/react.js --out out/page.js --config metro.config.cjs --platform ios --reset-cache",
  );
}

/**
 * @param {readonly string[]} packages
 * @param {string} page
 * @param {Check} check
 */
function esbuild(packages, page, check) {
  const command = `esbuild web/${page}.js --bundle --minify --format=esm --outfile=out/page.js`;
  return bundler(["esbuild@latest", ...packages], command, check);
}

/** @returns {Toolchain} */
function jest(/** @type {string} */ version) {
  return {
    packages: [`jest@${version}`, "zod@latest", "react@latest", "yjs@13", "y-protocols@1"],
    test: ({ run }) => run("jest --runInBand --no-watchman --testMatch <rootDir>/jest/*.cjs"),
  };
}

/** With zone.js, a timer of the client could keep the application from ever becoming stable. @type {Check} */
async function checkAngular(page) {
  await checkBindings(page);
  await page.waitForFunction('document.title === "stable"');
}

const angular = ["core", "common", "compiler", "platform-browser"].map((name) => `@angular/${name}@latest`);
const nest = ["core", "common", "platform-express"].map((name) => `@nestjs/${name}@latest`);

/** SvelteKit 3 and the releases after Nuxt 4.4.5 require Node 22. */
const isNode20 = process.versions.node.startsWith("20.");
const sveltekit = isNode20
  ? ["@sveltejs/kit@2", "@sveltejs/adapter-node@5"]
  : ["@sveltejs/kit@latest", "@sveltejs/adapter-node@latest"];
const nuxt = isNode20 ? "nuxt@4.4.5" : "nuxt@latest";

/** @type {Readonly<Record<string, Toolchain>>} */
export const toolchains = {
  vite5: vite(
    [
      "vite@5",
      "@vitejs/plugin-react@4",
      ...react18,
      "@vitejs/plugin-vue@5",
      "vue@3.3",
      "@sveltejs/vite-plugin-svelte@3",
      "svelte@4",
    ],
    "svelte4",
  ),
  vite6: vite([
    "vite@6",
    "@vitejs/plugin-react@4",
    ...react,
    "@vitejs/plugin-vue@5",
    "vue@3.4",
    "@sveltejs/vite-plugin-svelte@5",
    "svelte@5",
  ]),
  vite7: vite([
    "vite@7",
    "@vitejs/plugin-react@5",
    ...react,
    "@vitejs/plugin-vue@6",
    "vue@3",
    "@sveltejs/vite-plugin-svelte@6",
    "svelte@5",
  ]),
  vite8: vite([
    "vite@8",
    "@vitejs/plugin-react@latest",
    ...react,
    "@vitejs/plugin-vue@latest",
    "vue@latest",
    "@sveltejs/vite-plugin-svelte@latest",
    "svelte@latest",
  ]),
  vue2: {
    packages: ["vite@5", "@vitejs/plugin-vue2@2", "vue@2.7"],
    test: ({ visit }) => visit("vite.mjs vue2 @vitejs/plugin-vue2", "production", checkRoom),
  },
  "next-turbopack": next("turbopack"),
  "next-webpack": next("webpack"),
  sveltekit: {
    template: "sveltekit",
    packages: [...sveltekit, "@sveltejs/vite-plugin-svelte@7", "svelte@5", "vite@8", "tsx@latest"],
    test: (project) => checkGuide(project, "SvelteKit", "npx vite dev"),
  },
  nuxt: {
    template: "nuxt",
    packages: [nuxt, "tsx@latest"],
    test: (project) => checkGuide(project, "Nuxt", "npx nuxt dev"),
  },
  webpack: bundler(
    ["webpack@latest", "webpack-cli@6", ...react],
    "webpack ./web/react.js --mode production --output-path out --output-filename page.js",
  ),
  // Parcel 2.16 cannot read any package.json with the latest version of its dependency @lezer/lr.
  parcel: bundler(
    ["parcel@latest", "@lezer/lr@1.4.8", ...react],
    "parcel build page.js --dist-dir out --no-cache --no-autoinstall",
  ),
  esbuild: esbuild(react, "react", checkRoom),
  // Without and with `exports`.
  "metro0.81": metro("0.81", "0.77"),
  metro: metro("0.83", "0.83"),
  jest29: jest("29"),
  jest: jest("latest"),
  solid1: esbuild(["solid-js@1"], "solid", checkBindings),
  solid: esbuild(["solid-js@latest"], "solid2", checkBindings),
  angular: esbuild([...angular, "rxjs@7", "zone.js@latest"], "angular", checkAngular),
  nest: {
    template: "nest",
    packages: [...nest, "reflect-metadata", "rxjs@7", "zod@latest", "typescript@latest", "@types/node@20"],
    test: checkNest,
  },
  workspace: { template: "workspace", packages: ["tsx@latest"], test: checkWorkspace },
};
