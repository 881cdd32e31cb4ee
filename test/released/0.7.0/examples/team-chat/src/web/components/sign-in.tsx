import type { ReactNode } from "react";
import type { Session } from "../../shared.js";
import { Form } from "./form.js";

export function SignIn({ onSignIn }: { onSignIn(session: Session): void }): ReactNode {
  async function signIn(values: Record<string, string>): Promise<void> {
    const body = new URLSearchParams(values);
    const response = await fetch("/session", { method: "POST", body });
    if (response.status === 401) throw new Error("That password is wrong.");
    if (!response.ok) throw new Error("The server isn't available.");

    onSignIn(await response.json());
  }

  return (
    <main className="sign-in">
      <h1>Team chat</h1>
      <p>Your first sign-in creates the account.</p>
      <Form onSubmit={signIn}>
        <label>
          Name (letters and digits)
          <input name="name" required pattern="[A-Za-z0-9]{1,20}" />
        </label>
        <label>
          Password (at least 8 characters)
          <input name="password" type="password" required minLength={8} />
        </label>
        <button type="submit">Sign in</button>
      </Form>
    </main>
  );
}
