import type { App } from "simurgh";

/** `BUILD` is the address of the folder `dist` of the version to measure. */
const { BUILD, DATABASE_URL: url, HAS_OUTBOX } = process.env;
const { channel, createEndpoint, socket }: typeof import("simurgh") = await import(`${BUILD}/index.js`);
const { postgres }: typeof import("simurgh/postgres") = await import(`${BUILD}/postgres.js`);

const room = channel()
  .state(() => ({ count: 0 }))
  .join(() => {});
const chat = channel<{ said: { text: string } }>()
  .history("said")
  .join(() => {});

/** Rooms and history. The engine and the store come from the command. */
export default (() =>
  createEndpoint({
    sockets: { "/socket": socket().channel("room:*", room).channel("chat:*", chat) },
    ...(HAS_OUTBOX === "true" && { outbox: postgres({ url }) }),
  })) satisfies App;
