import { describe } from "vitest";
import { elasticCases } from "../../support/fleet/elastic-cases.js";
import { requireServer } from "../../support/servers.js";

const haproxy = requireServer("haproxy");

describe.skipIf(haproxy.missing)("a fleet behind HAProxy", () => elasticCases("haproxy"));
