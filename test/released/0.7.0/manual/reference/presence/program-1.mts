import { channel, socket } from "simurgh"; import { connect } from "simurgh/client"; import { z } from "zod"; const app = socket().channel("chat:*", channel().join().presence(z.object({ isTyping: z.boolean() }))); const lobby = connect<typeof app>("/socket").channel("chat:lobby");

import { otherPresences, presenceList, setPresence } from "simurgh/client";

setPresence(lobby, { isTyping: true });

{
const others = otherPresences(lobby);
others.onChange(() => console.log(others.entries.filter(({ meta }) => meta.isTyping)));
}

{
const people = presenceList<{ isTyping: boolean }>(lobby);
people.onChange(() => console.log(people.entries.map(({ key }) => key)));
}