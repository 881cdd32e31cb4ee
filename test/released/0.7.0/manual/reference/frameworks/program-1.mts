import { channel, socket } from "simurgh"; import { connect } from "simurgh/client"; import { useClient, useConnectionError, useConnectionStatus, useEvent, useEventList, useHistoryNotice, useOthers, usePresence, useSetPresence } from "simurgh/react"; import { z } from "zod"; const app = socket().channel("chat:*", channel<{ said: { id: string; body: string } }>().history("said").join().presence(z.object({ isTyping: z.boolean() }))); type App = typeof app; const client = connect<App>("/socket"); declare function getToken(): Promise<string>;

import { useChannel } from "simurgh/react";

const chat = useChannel(client, "chat:lobby", { since: "-50" });

{
const messages = useEventList(chat, "said", 200);
}

{
const live = useChannel(client, "chat:lobby");

// With a tag, the browser shows one notification, however many tabs are open.
useEvent(live, "said", ({ id, body }) => new Notification(body, { tag: id }));
}

{
useHistoryNotice(chat, ({ recovered }) => {
  if (!recovered) location.reload();
});
}

{
const setTyping = useSetPresence(chat);
const onInput = () => setTyping({ isTyping: true });
}

{
const typing = useOthers(chat).filter(({ meta }) => meta.isTyping);
}

{
const names = usePresence(chat).map(({ key }) => key);
}

{
const isOffline = useConnectionStatus(client) !== "open";
}

{
const mustSignIn = useConnectionError(client)?.isRefused;
}

{
const client = useClient<App>("/socket", { token: getToken });
}