import { request } from "node:http";
import { askPoll, type PollAnswer } from "../clients/wire-client.js";
import type { AskOptions } from "../http.js";

/** A long-poll session. */
export interface Poller {
  /** The token that it began with. */
  readonly token: string;
  /** Sends a GET with the token of the last answer, optionally to the port of another node. */
  get(port?: number): Promise<PollAnswer>;
  /** Posts a text message. */
  post(message: unknown, port?: number): Promise<PollAnswer>;
  /** Posts several lines. */
  postLines(lines: readonly string[], port?: number): Promise<PollAnswer>;
  /** Sends a GET and returns the parsed messages. */
  messages(port?: number): Promise<unknown[]>;
}

/** Creates a client for the session of a known token. */
export function poller(port: number, target: string, token: string): Poller {
  const headers = { "x-phoenix-longpoll-token": token };
  const ask = (at: number, options: AskOptions) =>
    askPoll(at, target, { ...options, headers: { ...headers, ...options.headers } });

  const get = async (at = port) => {
    const answer = await ask(at, {});
    const isSameSession = answer.status !== 410;
    if (isSameSession && answer.token !== undefined) headers["x-phoenix-longpoll-token"] = answer.token;
    return answer;
  };

  return {
    token,
    get,
    post: (message, at = port) => ask(at, { method: "POST", body: JSON.stringify(message) }),
    postLines: (lines, at = port) =>
      ask(at, {
        method: "POST",
        body: lines.join("\n"),
        headers: { "content-type": "application/x-ndjson" },
      }),
    messages: async (at = port) => ((await get(at)).messages ?? []).map((text) => JSON.parse(text)),
  };
}

/** Sends a GET with exactly this token, as a proxy does that repeats a request. */
export function pollWith(port: number, token: string | undefined): Promise<PollAnswer> {
  return poller(port, "/socket/longpoll?vsn=2.0.0", token ?? "").get();
}

export async function startPolling(port: number, target = "/socket/longpoll?vsn=2.0.0"): Promise<Poller> {
  const { token, status } = await askPoll(port, target);
  if (token === undefined) throw new Error(`expected a session, got status ${status}`);
  return poller(port, target, token);
}

/** Starts a GET that the client can abort. */
export function abandonedPoll(port: number, target: string, token: string): { abandon(): Promise<void> } {
  const outgoing = request({
    host: "127.0.0.1",
    port,
    path: target,
    headers: { "x-phoenix-longpoll-token": token },
    agent: false,
  });
  outgoing.on("error", () => {});
  outgoing.end();
  return {
    abandon: () =>
      new Promise((resolve) => {
        outgoing.once("close", resolve);
        outgoing.destroy();
      }),
  };
}
