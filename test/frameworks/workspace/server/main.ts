import { Word } from "@game/words";
import { channel, createEndpoint, socket } from "simurgh";
import { punctuate } from "../shared/rules.js";

const greeting = punctuate(Word.greeting);
const chat = channel<{ said: { body: string } }>()
  .join(() => {})
  .on("say", (ch) => ch.broadcast("said", { body: greeting }));

const endpoint = createEndpoint({
  sockets: { "/socket": socket().channel("chat:*", chat) },
  http: (_request, response) => response.end(greeting),
});
await endpoint.listen(4000);
