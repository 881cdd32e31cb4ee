/** Starts the installed browsers through WebDriver. Selenium is given a running driver, so it downloads and reports nothing. */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { Builder, type WebDriver } from "selenium-webdriver";
import { afterAll, beforeAll } from "vitest";
import { findProgram } from "../../scripts/lib/servers.mjs";
import { ask, freePort } from "../support/http.js";
import { type Program, startProgram } from "../support/program.js";
import { until } from "../support/wait.js";

export const browserNames = ["Chromium", "Firefox", "WebKitGTK"] as const;
export type BrowserName = (typeof browserNames)[number];

interface Launch {
  readonly driver: string;
  readonly args: readonly string[];
  readonly capabilities: object;
  /** Whether the browser has no headless mode. */
  readonly needsDisplay?: true;
}

const geckodriverFolder = join(homedir(), ".cache", "simurgh", "geckodriver");

function installed(path: string | undefined, name: string, command: string): string {
  if (path === undefined || !existsSync(path)) throw new Error(`${name} is missing. Install it: ${command}`);
  return path;
}

const fromDebian = (name: string, packageName = name) =>
  installed(findProgram(name), name, `apt-get install ${packageName}`);

const chromiumArgs = [
  "--headless",
  "--no-sandbox",
  "--disable-gpu",
  "--no-first-run",
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--disable-breakpad",
  "--no-proxy-server",
  "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
];

const firefoxPrefs = {
  "app.normandy.enabled": false,
  "app.update.disabledForTesting": true,
  "datareporting.healthreport.uploadEnabled": false,
  "datareporting.policy.dataSubmissionEnabled": false,
  "extensions.update.enabled": false,
  "media.gmp-manager.updateEnabled": false,
  "network.captive-portal-service.enabled": false,
  "network.connectivity-service.enabled": false,
  "toolkit.telemetry.enabled": false,
  // The tests use IP addresses. This stops the services that have no switch.
  "network.dns.disabled": true,
  "network.proxy.type": 0,
};

const launches: Record<BrowserName, (port: number) => Promise<Launch>> = {
  Chromium: async (port) => ({
    driver: fromDebian("chromedriver", "chromium-driver"),
    args: [`--port=${port}`],
    capabilities: {
      browserName: "chrome",
      "goog:chromeOptions": { binary: fromDebian("chromium"), args: chromiumArgs },
    },
  }),

  Firefox: async (port) => ({
    driver: installed(
      findProgram("geckodriver") ?? join(geckodriverFolder, "bin", "geckodriver"),
      "geckodriver",
      `micromamba create -y -p ${geckodriverFolder} -c conda-forge geckodriver`,
    ),
    args: ["--host=127.0.0.1", `--port=${port}`, `--websocket-port=${await freePort()}`],
    capabilities: {
      browserName: "firefox",
      "moz:firefoxOptions": { binary: fromDebian("firefox-esr"), args: ["-headless"], prefs: firefoxPrefs },
    },
  }),

  // The driver starts WebKit's MiniBrowser, which has neither telemetry nor updates.
  WebKitGTK: async (port) => ({
    driver: fromDebian("WebKitWebDriver", "webkit2gtk-driver"),
    args: ["--host=127.0.0.1", `--port=${port}`],
    capabilities: { browserName: "MiniBrowser" },
    needsDisplay: true,
  }),
};

/** Runs a browser with an empty profile for the tests of a suite. Call it within `describe`. */
export function useBrowser(name: BrowserName): () => WebDriver {
  const programs: Program[] = [];
  let home: string | undefined;
  let browser: WebDriver | undefined;

  async function startDisplay(): Promise<string> {
    const xvfb = startProgram(fromDebian("Xvfb", "xvfb"), ["-displayfd", "1", "-nolisten", "tcp"]);
    programs.push(xvfb);
    return `:${await until(() => xvfb.stdout.trim(), "Xvfb has chosen a display")}`;
  }

  beforeAll(async () => {
    const port = await freePort();
    const { driver, args, capabilities, needsDisplay } = await launches[name](port);

    // Profiles, caches and downloads go here.
    home = mkdtempSync(join(tmpdir(), "simurgh-browser-"));
    const display = needsDisplay && { DISPLAY: await startDisplay(), GDK_BACKEND: "x11", no_proxy: "*" };
    programs.push(startProgram(driver, args, { HOME: home, TMPDIR: home, ...display }));
    await until(() => ask(port, "/status"), `${driver} listens`);

    browser = await new Builder()
      .disableEnvironmentOverrides()
      .usingServer(`http://127.0.0.1:${port}`)
      .withCapabilities(capabilities)
      .build();
    console.log(`${name} ${(await browser.getCapabilities()).getBrowserVersion()}`);
  });

  afterAll(async () => {
    try {
      await browser?.quit();
    } finally {
      for (const { child } of programs) child.kill();
      await Promise.all(programs.map(({ ended }) => ended));
      if (home !== undefined) rmSync(home, { recursive: true, force: true, maxRetries: 10 });
    }
  });

  return () => {
    if (browser === undefined) throw new Error(`${name} has not started`);
    return browser;
  };
}
