import { describe } from "vitest";
import { requireServer } from "../../support/servers.js";
import { upCases } from "../../support/up-cases.js";

const haproxy = requireServer("haproxy");

describe.skipIf(haproxy.missing)("simurgh up with HAProxy", () => upCases("haproxy"));
