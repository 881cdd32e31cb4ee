import type { Hello } from "./hello.js";

/** Whoever uses the page from one sign-in to the next. */
export interface Owner {
  /** The latest greeting of one of its connections. Undefined until the server has said who it is. */
  hello?: Hello;
  /** The first token that was fetched for it, and then that of `hello`. Empty: there was none. */
  token?: string;
  /** What the option `user` has returned. Empty: a guest. */
  expected?: string | undefined;
  questions: number;
}
