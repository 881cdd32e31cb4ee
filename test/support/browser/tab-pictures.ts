import { writeFileSync } from "node:fs";
import type { Page } from "playwright-core";

const style = `
  body { display: flex; gap: 16px; width: max-content; margin: 0; padding: 16px; background: #e9e3d6; font: 14px system-ui }
  figure { margin: 0; overflow: hidden; border-radius: 10px; background: white; box-shadow: 0 1px 4px #0003 }
  figcaption { padding: 6px 14px; color: #6b6354 }
  img { display: block }`;

/** With `SIMURGH_PICTURES=1`, saves tabs side by side as a picture of the manual. Each tab has the address that the manual names. */
export async function pictureOfTabs(name: string, tabs: readonly (readonly [Page, string])[]): Promise<void> {
  const context = tabs[0]?.[0].context();
  if (process.env.SIMURGH_PICTURES !== "1" || context === undefined) return;

  let figures = "";
  for (const [page, address] of tabs) {
    const png = (await page.screenshot()).toString("base64");
    figures += `<figure><figcaption>${address}</figcaption><img src="data:image/png;base64,${png}"></figure>`;
  }

  const sheet = await context.newPage();
  await sheet.setContent(`<!doctype html><style>${style}</style>${figures}`);
  const clip = await sheet.locator("body").boundingBox();
  if (clip === null) throw new Error("the tabs are not shown");

  // Playwright cannot write WebP, but Chromium can.
  const devTools = await context.newCDPSession(sheet);
  const options = {
    format: "webp",
    quality: 90,
    clip: { ...clip, scale: 1 },
    captureBeyondViewport: true,
  } as const;
  const { data } = await devTools.send("Page.captureScreenshot", options);
  writeFileSync(new URL(`../../../docs/images/${name}.webp`, import.meta.url), data, "base64");
  await sheet.close();
}
