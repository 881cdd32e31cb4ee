import { setTimeout as pause } from "node:timers/promises";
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

  /** Pushes ten times a second until `signal` aborts. Resolves with the longest wait for a reply. */
  async longestPingMs(signal: AbortSignal): Promise<number> {
    let longestMs = 0;
    while (!signal.aborted) {
      const sentAtMs = performance.now();
      await this.#channel.push("ping", {});
      longestMs = Math.max(longestMs, performance.now() - sentAtMs);
      await pause(100);
    }
    return longestMs;
  }

  close(): void {
    this.#client.disconnect();
  }
}

/** Connects and joins once, and then leaves. Resolves with false if that takes longer than `patienceMs`. */
export function tryOnce(port: number, patienceMs: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = new WebSocket(`ws://127.0.0.1:${port}/socket/websocket?vsn=2.0.0`);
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
