import { useState } from "react";
import { ChannelError } from "simurgh/client";
import { useChannel, useConnectionStatus, useEventList, usePresence } from "simurgh/react";
import type { Client, Session } from "./client.ts";

const useLobby = (client: Client) => useChannel(client, "chat:lobby", { since: "-50" });

export function Chat({ client, name }: Session) {
  const chat = useLobby(client);
  const messages = useEventList(chat, "new_msg");
  const people = usePresence<{ typing: boolean }>(chat);
  const status = useConnectionStatus(client);
  const others = people.filter(({ key, metas }) => key !== name && metas.some(({ typing }) => typing));

  return (
    <main className="chat">
      <header>
        <img src="/icon.svg" alt="" width="32" height="32" />
        <h1>Lobby</h1>
        <p role="status" className={status}>
          {status === "open" ? "Connected" : "Connecting…"}
        </p>
      </header>
      <aside>
        <h2 id="people">Who is here</h2>
        <ul aria-labelledby="people">
          {people.map(({ key }) => (
            <li key={key}>{key}</li>
          ))}
        </ul>
      </aside>
      <section>
        {chat.status === "joined" && messages.length === 0 && (
          <p className="empty">
            <strong>It is quiet here.</strong> Say something, or open this page in another tab.
          </p>
        )}
        <ol aria-label="Messages">
          {messages.map(({ id, from, body, at }) => (
            <li key={id} className={from === name ? "own" : undefined}>
              <b>{from}</b> {body}
              <time dateTime={at}>{new Date(at).toLocaleTimeString([], { timeStyle: "short" })}</time>
            </li>
          ))}
        </ol>
      </section>
      <footer>
        <p>{others.map(({ key }) => `${key} is typing…`).join(" ")}</p>
        <Composer chat={chat} />
      </footer>
    </main>
  );
}

function Composer({ chat }: { chat: ReturnType<typeof useLobby> }) {
  const [body, setBody] = useState("");
  const [problem, setProblem] = useState("");
  const write = (text: string) => {
    if ((text === "") !== (body === "")) chat.push("typing", { typing: text !== "" });
    setBody(text);
    setProblem("");
  };
  const send = async () => {
    try {
      await chat.push("new_msg", { body });
      write("");
    } catch (error) {
      if (error instanceof ChannelError) setProblem(`Not sent: ${error.reason ?? error.status}`);
    }
  };

  return (
    <form action={send}>
      <input
        aria-label="Message"
        placeholder="Write a message"
        autoComplete="off"
        value={body}
        onChange={(event) => write(event.target.value)}
        pattern=".*\S.*"
        title="Write a message"
        required
      />
      <button type="submit">Send</button>
      {problem && <p role="alert">{problem}</p>}
    </form>
  );
}
