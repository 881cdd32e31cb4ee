import { randomUUID } from "node:crypto";
import { channel, error, type NodeContext, type Payload } from "simurgh";
import { z } from "zod";
import { bodyCharsMax, chatCharsMax, countChars, nameCharsMax, topicPrefix } from "./limits.js";
import { addSession, renameSession, type Session, setTyping } from "./people.js";

/** A message as all clients in the chat receive it. */
export interface ChatMessage {
  /** Unique. The sender may choose it, and uses it again when it sends a message again after a lost reply. */
  readonly id: string;
  readonly body: string;
  readonly name: string;
  /** The node that received the message. */
  readonly node: string;
  /** When that node received it, in ISO 8601. */
  readonly at: string;
}

/** Time to send the last reply before the node exits. */
const lastReplyMs = 50;

const name = z.string().trim().max(nameCharsMax);
const body = z
  .string()
  .refine((text) => text.trim() !== "", "the message is empty")
  .refine(
    (text) => text.length <= 2 * bodyCharsMax && countChars(text) <= bodyCharsMax,
    `the message is longer than ${bodyCharsMax} characters`,
  );
const id = z.string().regex(/^[\w-]{8,64}$/);
/** Unknown devices are ignored. */
const device = z.enum(["desktop", "phone"]).optional().catch(undefined);

/** The channel of `room:*`. */
export function createChat(node: Pick<NodeContext, "name" | "supervised" | "logger">) {
  return channel<{ new_msg: ChatMessage; shout: object }, Session>()
    .history("new_msg")
    .join(z.object({ name: name.optional(), device }), (ch, params) => {
      const chat = ch.topic.slice(topicPrefix.length);
      if (chat === "" || countChars(chat) > chatCharsMax) return error({ reason: "no such room" });
      if (params.name) ch.assigns.name = params.name;
      if (params.device) ch.assigns.device = params.device;
      ch.afterJoin(() => addSession(ch));
      return {
        node: node.name,
        /** Whether the node is started again after `kill`. */
        supervised: node.supervised,
        name: ch.assigns.name,
        transport: ch.socket.transport,
      };
    })
    .on("new_msg", z.object({ body, id: id.optional() }), (ch, { body, id = randomUUID() }) => {
      const at = new Date().toISOString();
      ch.broadcast("new_msg", { id, body, name: ch.assigns.name, node: node.name, at });
      return { id };
    })
    .on("rename", z.object({ name: name.min(1) }), (ch, { name }) => {
      renameSession(ch, name);
      return { name };
    })
    .on("typing", z.object({ typing: z.boolean() }), (ch, { typing }) => {
      setTyping(ch, typing);
      return {};
    })
    .on("ping", (_ch, payload) => payload)
    .on("shout", (ch, payload) => {
      if (!isBroadcastable(payload)) return error({ reason: "a broadcast takes an object or bytes" });
      ch.broadcast("shout", payload);
    })
    .on("kill", () => {
      if (!node.supervised) return error({ reason: "this node would not be restarted" });
      node.logger.warn("killed by a client");
      setTimeout(() => process.kill(process.pid, "SIGKILL"), lastReplyMs);
      return {};
    });
}

/** Payloads can be any JSON, but broadcasts are objects or bytes. */
function isBroadcastable(payload: Payload): payload is Extract<Payload, object> {
  return typeof payload === "object" && payload !== null && !Array.isArray(payload);
}
