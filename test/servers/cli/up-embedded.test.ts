import { describe } from "vitest";
import { upCases } from "../../support/fleet/up-cases.js";

describe("simurgh up with the embedded balancer", () => upCases("embedded"));
