/** Vitest runs this before each file of tests. */

import fc from "fast-check";
import { seed } from "./seed.js";

fc.configureGlobal({ seed });
