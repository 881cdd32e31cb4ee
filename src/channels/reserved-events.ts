/** Events that clients take for messages of the server. A user must not be able to send them to others. */

import { SimurghError } from "../shared/errors.js";
import type { Call } from "./call.js";
import { DISCONNECT_EVENT } from "./delivery/reserved-names.js";
import type { Route, SessionHost } from "./host.js";
import { phx } from "./protocol/message.js";
import { presenceEvents } from "./protocol/presence.js";
import { roomEvents } from "./protocol/room.js";

/** Tells phoenix.js whether it has missed messages. */
const HISTORY_EVENT = "history";

const PRESENCE_EVENTS: readonly string[] = Object.values(presenceEvents);

/** These events change the state of a channel in the client. */
const PROTOCOL_EVENTS: readonly string[] = [phx.close, phx.error, phx.reply, "phx_history", "phx_position"];

/** Whether clients take an event for a message of the server, although its name does not begin with `phx_`. */
export function isServerEvent(pubsub: SessionHost["pubsub"], topic: string, event: string): boolean {
  if (event === HISTORY_EVENT) return pubsub.history?.has(topic) === true;
  if (event === roomEvents.state || event === roomEvents.diff) return pubsub.names.isRoom(topic);
  return PRESENCE_EVENTS.includes(event);
}

interface Sender {
  readonly route: Route;
  readonly call: Call | undefined;
  readonly session: { readonly mount: SessionHost };
}

/** Throws `name_reserved` unless a channel may broadcast an event. Handlers may have taken the topic and the event from a client. */
export function checkBroadcast(sender: Sender, topic: string, event: string): void {
  const { mount } = sender.session;
  mount.pubsub.names.checkMessage(topic, event);

  if (PROTOCOL_EVENTS.includes(event)) {
    throw new SimurghError("name_reserved", `${event} is reserved by the protocol and cannot be broadcast`);
  }

  // The application may send the other events itself, also in the handler of a push with this name.
  const isRelayed = sender.call?.message?.event === event && !sender.route.callbacks.events.has(event);
  if (!isRelayed) return;

  const canDisconnect = event === DISCONNECT_EVENT && mount.socket.id !== undefined;
  if (canDisconnect || isServerEvent(mount.pubsub, topic, event)) {
    const message = `onOther must not relay ${event}, a server event: if clients may send it, handle it with on`;
    throw new SimurghError("name_reserved", message);
  }
}
