/** What nodes send each other for long poll. Nodes of the last release read these formats too. */

import type { PollAnswer } from "./poll-answer.js";

/** Each node has one topic, for the requests to its sessions and for the answers to its own requests. */
export function topicOf(node: string): string {
  return `phx_poll:${node}`;
}

/** A posted message, in text or in base64. */
export interface Posted {
  readonly text?: string;
  readonly base64?: string;
}

/** What every request has. */
export interface Addressed {
  /** The answer has the same id. */
  readonly id: string;
  /** The node that receives the answer. */
  readonly from: string;
  readonly session: string;
}

/** The payloads, by event. */
export interface NodePayloads {
  /** `received`: the number of the last answer that the client has. */
  readonly poll: Addressed & { readonly received?: number | undefined };
  readonly post: Addressed & Posted;
  /** Nobody waits for the answer to this request any longer. */
  readonly drop: { readonly id: string };
  readonly answer: PollAnswer & { readonly id: string };
}

export type NodeMessage = {
  [Event in keyof NodePayloads]: { readonly event: Event; readonly payload: NodePayloads[Event] };
}[keyof NodePayloads];

export function encodePosted(message: string | Uint8Array): Posted {
  if (typeof message === "string") return { text: message };
  return { base64: Buffer.from(message).toString("base64") };
}

export function decodePosted({ text, base64 = "" }: Posted): string | Uint8Array {
  return text ?? Buffer.from(base64, "base64");
}
