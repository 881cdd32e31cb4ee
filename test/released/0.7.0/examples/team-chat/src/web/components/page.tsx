import { type ReactNode, StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import type { Session } from "../../shared.js";
import { SignIn } from "./sign-in.js";
import { Workspace } from "./workspace.js";

// Each tab has its own session, so you can try several users in one browser.
const storedSession = (): Session | null =>
  JSON.parse(sessionStorage.getItem("session") ?? "null");

function Page(): ReactNode {
  const [session, setSession] = useState(storedSession);

  function changeSession(next: Session | null): void {
    sessionStorage.setItem("session", JSON.stringify(next));
    setSession(next);
  }

  if (!session) return <SignIn onSignIn={changeSession} />;
  return <Workspace session={session} onSignOut={() => changeSession(null)} />;
}

const root = document.getElementById("root");
if (!root) throw new Error("the page has no #root");

createRoot(root).render(
  <StrictMode>
    <Page />
  </StrictMode>,
);
