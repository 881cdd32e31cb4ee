import { chmodSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { developmentSecret, tokenSecret } from "../../examples/team-chat/src/setup/development-secret.js";
import { onWindows } from "../support/skips.js";
import { newFolder } from "../support/team-chat/team-chat.js";

it("keeps one secret for each folder and database", async () => {
  const folder = newFolder();
  const secret = await developmentSecret(folder, {});

  expect(await developmentSecret(folder, {})).toBe(secret);
  expect(await developmentSecret(folder, { DATABASE_URL: "postgresql:///other" })).not.toBe(secret);
  expect(await developmentSecret(newFolder(), {})).not.toBe(secret);
});

it("replaces an empty file", async () => {
  const folders = [newFolder(), newFolder()];
  for (const folder of folders) writeFileSync(join(folder, "development-secret"), "");

  const [first, second] = await Promise.all(folders.map((folder) => developmentSecret(folder, {})));
  expect(first).not.toBe(second);
});

it.skipIf(onWindows("files have no modes"))("lets only the owner read the file", async () => {
  const folder = newFolder();
  const file = join(folder, "development-secret");

  await developmentSecret(folder, {});
  expect(statSync(file).mode & 0o777).toBe(0o600);

  chmodSync(file, 0o644);
  await developmentSecret(folder, {});
  expect(statSync(file).mode & 0o777).toBe(0o600);
});

it.each([{ NODE_ENV: "production" }, { SIMURGH_SECRET: "a secret of the operator" }])(
  "neither creates nor reads a secret with %o",
  async (env) => {
    const folder = newFolder();
    expect(await developmentSecret(folder, env)).toBeUndefined();
    expect(readdirSync(folder)).toEqual([]);

    await developmentSecret(folder, {});
    expect(await developmentSecret(folder, env)).toBeUndefined();
  },
);

it("is ignored by a node in production", () => {
  expect(tokenSecret("key", { DEVELOPMENT_SECRET: "other" })).toBe("other");
  expect(tokenSecret("key", { DEVELOPMENT_SECRET: "other", NODE_ENV: "production" })).toBe("key");
});
