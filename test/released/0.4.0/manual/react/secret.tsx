// secret.tsx
import { useState } from "react";
import { useChannel } from "simurgh/react";
import { client } from "./chat.js";

export function Secret() {
  const [password, setPassword] = useState("");
  const chat = useChannel(client, "chat:secret", { password });

  if (chat.status !== "closed") return <p>{chat.reply?.welcome}</p>;
  return (
    <p>
      {chat.error?.reason}
      <input
        type="password"
        value={password}
        onChange={(event) => setPassword(event.target.value)}
      />
      <button type="button" onClick={() => chat.rejoin()}>
        Try again
      </button>
    </p>
  );
}
