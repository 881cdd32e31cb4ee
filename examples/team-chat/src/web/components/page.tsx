import { type ReactNode, StrictMode, useState } from "react";
import { createRoot } from "react-dom/client";
import type { Session } from "../../shared.js";
import { openChat } from "../address.js";
import { ignoreRepeats } from "../browser/ignore-repeats.js";
import { keepFocus } from "../browser/keep-focus.js";
import { loadSession, saveSession, whyRefused } from "../session.js";
import { AccountId } from "../storage.js";
import { SignIn } from "./sign-in.js";
import { Workspace } from "./workspace.js";

function Page(): ReactNode {
  const [session, setSession] = useState(loadSession);
  const [refused, setRefused] = useState<{ user: string; reason: string }>();

  function changeSession(next: Session | undefined): void {
    saveSession(next);
    setSession(next);
    setRefused(undefined);
  }

  function onSignOut(): void {
    changeSession(undefined);
    openChat(undefined);
  }

  // The address stays, so the user returns to the same chat.
  function onRefused(old: Session): void {
    changeSession(undefined);
    setRefused({ user: old.user, reason: whyRefused(old) });
  }

  if (!session) return <SignIn refused={refused} onSignIn={changeSession} />;
  return (
    <AccountId value={session.accountId}>
      <Workspace session={session} onSignOut={onSignOut} onRefused={onRefused} />
    </AccountId>
  );
}

const root = document.getElementById("root");
if (!root) throw new Error("the page has no #root");

ignoreRepeats();
keepFocus();

createRoot(root).render(
  <StrictMode>
    <Page />
  </StrictMode>,
);
