// secret.tsx
import { useState } from "react";
import { useChannel } from "simurgh/react";
import { client } from "./room.js";

export function Secret() {
  const [password, setPassword] = useState("");
  const room = useChannel(client, "room:secret", { password });

  if (room.status !== "closed") return <p>{room.reply?.welcome}</p>;
  return (
    <p>
      {room.error?.reason}
      <input
        type="password"
        value={password}
        onChange={(event) => setPassword(event.target.value)}
      />
      <button type="button" onClick={() => room.rejoin()}>
        Try again
      </button>
    </p>
  );
}
