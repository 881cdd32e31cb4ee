import { connect } from "simurgh/client";
import { WebSocket } from "ws";
import type { users } from "./app.js";

/** A `simurgh/client` in a topic of its own. It reconnects by itself. */
export class User {
  /** When it last joined, and at which node. */
  joined: { readonly atMs: number; readonly pid: number } | undefined = undefined;
  readonly #client;
  readonly #channel;

  constructor(port: number, name: number) {
    this.#client = connect<typeof users>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    this.#channel = this.#client.channel(`user:${name}`);
    this.#channel.onStatus(() => {
      const { status, reply } = this.#channel;
      if (status === "joined" && reply !== undefined)
        this.joined = { atMs: performance.now(), pid: reply.pid };
    });
    // A join that fails shows in `joined`.
    this.#channel.join().catch(() => {});
  }

  async ping(): Promise<void> {
    await this.#channel.push("ping", {});
  }

  close(): void {
    this.#client.disconnect();
  }
}

/**
 * Connects and joins once, and then leaves. Resolves with false if that takes longer than `patienceMs`. Its handshake takes 0.5 ms, so a
 * node can admit only a few in each turn.
 */
export function tryOnce(port: number, patienceMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0&costMs=0.5`);
    const end = (hasJoined: boolean): void => {
      clearTimeout(timer);
      socket.terminate();
      resolve(hasJoined);
    };
    const timer = setTimeout(() => end(false), patienceMs);

    socket.on("error", () => end(false));
    socket.on("open", () => socket.send(JSON.stringify(["1", "1", "user:flood", "phx_join", {}])));
    socket.on("message", (data) => end(String(data).includes('"status":"ok"')));
  });
}
