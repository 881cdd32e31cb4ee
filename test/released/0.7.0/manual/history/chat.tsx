declare const client: import("simurgh/client").Client<import("./server.js").App>; declare function fetchChat(topic: string): Promise<Loaded>;

// chat.tsx
import { useEffect, useState } from "react";
import { useChannel, useEvent, useHistoryNotice } from "simurgh/react";

type Topic = `chat:${string}`;
type Message = { id: string; body: string };
type Loaded = { messages: Message[]; since: string };

/** Give it a new `key` when the user or topic changes, to reset its state. */
export function Chat({ topic }: { topic: Topic }) {
  const [loaded, setLoaded] = useState<Loaded>();
  const load = () => void fetchChat(topic).then(setLoaded);
  useEffect(load, [topic]);

  return loaded && <Messages topic={topic} loaded={loaded} onGap={load} />;
}

function Messages(props: { topic: Topic; loaded: Loaded; onGap(): void }) {
  const chat = useChannel(client, props.topic, { since: props.loaded.since });
  const [live, setLive] = useState<Message[]>([]);

  useEvent(chat, "said", (said) => setLive((list) => [...list, said]));
  useHistoryNotice(chat, ({ recovered }) => {
    if (!recovered) props.onGap();
  });

  const byId = new Map([...props.loaded.messages, ...live].map((one) => [one.id, one]));
  return [...byId.values()].map(({ id, body }) => <p key={id}>{body}</p>);
}
