import { describe } from "vitest";
import { historyStartCases } from "../../support/history/history-start-cases.js";

describe("as soon as three nodes on the mesh are ready", () => {
  historyStartCases();
});
