import { afterEach, describe, expect, test, vi } from "vitest";
import { splitAddresses, withoutCredentials } from "../../src/adapters/shared/address-list.js";
import { describeEngine, loadEngine } from "../../src/cli/engine.js";

afterEach(() => void vi.unstubAllEnvs());

describe("the addresses of a broker", () => {
  test.each([
    ["nats://ada:x@h:1,nats://t@h2", "nats://h:1,nats://h2"],
    ["h:4222", "h:4222"],
    ["redis://:p@ss@h", "redis://h"],
    ["redis://:se/cr,et@h", "redis://h"],
    ['"rediss://h:1?password=secret"', "rediss://h:1"],
    [":se,cret@h", "h"],
  ])("%s is logged as %s", (urls, shown) => {
    expect(withoutCredentials(urls)).toBe(shown);
  });

  test.each([
    ["a:1,b:2", ["a:1", "b:2"]],
    ["redis://:x,y@a,redis://:x,y@b", ["redis://:x,y@a", "redis://:x,y@b"]],
    ["nats://u:x@y,z@a,b", ["nats://u:x@y,z@a", "b"]],
    ["nats://u:x@a,u:x@b", ["nats://u:x@a", "u:x@b"]],
  ])("%s is the list %j", (list, addresses) => {
    expect(splitAddresses(list)).toEqual(addresses);
  });

  test.each(["nats", "redis"] as const)(
    "a command accepts a comma in the password for %s",
    async (engine) => {
      const create = await loadEngine(engine);

      expect(create(`${engine}://ada:se,cret@127.0.0.1`, {}).engine).toBe(engine);
    },
  );

  test.each(["redis://:hun/ter@127.0.0.1", "redis://ada:hunter", "127.0.0.1:6380,password=hunter,ssl=True"])(
    "%s is refused, and not shown",
    async (url) => {
      vi.stubEnv("REDIS_URL", url);

      const shown = await describeEngine("redis").catch(String);

      expect(shown).toContain("engine_config_invalid");
      expect(shown).not.toContain("hun");
    },
  );
});
