import { describe } from "vitest";
import { upCases } from "../../support/up-cases.js";

describe("simurgh up with the embedded balancer", () => upCases("embedded"));
