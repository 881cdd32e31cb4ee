import { channel, socket } from "simurgh";
export const app = socket().channel("room:*", channel().join(() => {}));
