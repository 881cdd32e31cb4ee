import { signInPath } from "../limits.js";
import type { SignedIn } from "../sign-in.js";

const timeoutMs = 3_000;

/** Signs the page in. */
export class Session {
  readonly #name: () => string | undefined;
  #token: string | undefined;

  /** `name` returns the name to sign in with. Undefined: the server chooses one. */
  constructor(name: () => string | undefined) {
    this.#name = name;
  }

  /** Returns a new token. Without one, when the server does not answer, the page is a guest. */
  async sign(): Promise<string> {
    try {
      const response = await fetch(signInPath, {
        method: "POST",
        headers: { "content-type": "application/json" },
        body: JSON.stringify({ name: this.#name(), token: this.#token }),
        signal: AbortSignal.timeout(timeoutMs),
      });
      if (!response.ok) throw new Error(`HTTP ${response.status}`);
      const { token }: SignedIn = await response.json();
      this.#token = token;
    } catch {
      // The connection shows whether the server can be reached.
    }
    return this.#token ?? "";
  }
}
