import { expect, it } from "vitest";
import { loadPackage } from "../../src/shared/load-package.js";

const fail = (message: string) =>
  loadPackage("redis", () => Promise.reject(Object.assign(new Error(message), { code: "MODULE_NOT_FOUND" })));

it.each([
  "Cannot find package 'redis' imported from /app/server.js",
  "Your application tried to access redis, but it isn't declared in your dependencies",
  "simurgh tried to access redis (a peer dependency) but it isn't provided by your application",
])("names a missing package: %s", async (message) => {
  await expect(fail(message)).rejects.toThrow("the package redis is missing: npm install redis");
});

it("passes on the error if the package itself lacks another one", async () => {
  await expect(fail("redis tried to access redis-parser, but it isn't declared")).rejects.toThrow(
    "redis-parser",
  );
});
