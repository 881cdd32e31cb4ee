import type * as released from "simurgh/io-uring";
import type { Accepts, Has } from "../type-checks.js";

export { type SendBatch, ioUring } from "simurgh/io-uring";

export type Members = [
  Has<released.SendBatch, "name">,
];
