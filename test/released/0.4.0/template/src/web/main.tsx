import { StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import { Chat } from "./chat.tsx";
import { restored, signIn } from "./client.ts";

function App() {
  const [session, setSession] = useState(restored);
  if (session) return <Chat {...session} />;
  return (
    <main className="sign-in">
      <form action={(data) => setSession(signIn(String(data.get("name"))))}>
        <img src="/icon.svg" alt="" width="64" height="64" />
        <h1>Come in</h1>
        <p>All people in the lobby see what you write.</p>
        <label htmlFor="name">Your name</label>
        <input id="name" name="name" placeholder="Ada" autoComplete="nickname" maxLength={40} required />
        <button type="submit">Enter the lobby</button>
      </form>
    </main>
  );
}

createRoot(document.getElementById("root") as HTMLElement).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
