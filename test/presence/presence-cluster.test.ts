import { describe } from "vitest";
import { localEngine, meshEngine } from "../support/engines/pubsub-engines.js";
import { presenceCases } from "../support/presence/presence-cases.js";

describe("presence on one node", () => presenceCases(localEngine, 1));
describe("presence across nodes with the mesh", () => presenceCases(meshEngine));
