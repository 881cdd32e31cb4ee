import type { ReactNode } from "react";
import type { Session } from "../../shared.js";
import { requestSession } from "../session.js";
import { focusOnMount } from "./focus.js";
import { Form } from "./form.js";

type Props = {
  /** Who has just been signed out by the server, and why. */
  refused: { user: string; reason: string } | undefined;
  onSignIn(session: Session): void;
};

export function SignIn({ refused, onSignIn }: Props): ReactNode {
  // The user may be in the middle of a message, which must not end up in a field.
  const messageRef = refused && focusOnMount;
  const nameRef = refused ? undefined : focusOnMount;

  return (
    <main className="sign-in">
      <h1>Team chat</h1>
      <p ref={messageRef} role={refused && "alert"} tabIndex={-1}>
        {refused
          ? `${refused.reason} Sign in again to get back to your drafts and unsent messages.`
          : "Your first sign-in creates the account."}
      </p>
      <Form onSubmit={(values) => requestSession(values).then(onSignIn)}>
        <label>
          Name (letters and digits)
          <input
            ref={nameRef}
            name="name"
            autoComplete="username"
            defaultValue={refused?.user}
            required
          />
        </label>
        <label>
          Password (at least 8 characters)
          <input name="password" type="password" autoComplete="current-password" required />
        </label>
        <button type="submit">Sign in</button>
      </Form>
    </main>
  );
}
