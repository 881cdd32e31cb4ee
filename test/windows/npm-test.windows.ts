import { expect, test } from "vitest";
import { installTools } from "./clone.js";
import { useMachine } from "./wine.js";

const machine = useMachine();

test("npm test passes", async () => {
  installTools(machine);

  expect(await machine.run("cmd.exe", machine.clone, "npm test")).toMatch(/\d{4} passed, 0 failed/);
});
