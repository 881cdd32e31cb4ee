import { describe } from "vitest";
import { upCases } from "../../support/fleet/up-cases.js";
import { requireServer } from "../../support/servers.js";

const haproxy = requireServer("haproxy");

describe.skipIf(haproxy.missing)("simurgh up with HAProxy", () => upCases("haproxy"));
