import type { AttachedChannel, ChannelAttachment } from "../channels/attachment.js";
import type { PresenceRegistry } from "./node-presence.js";

/** Connects channels to the presences of their node. It has no state for a channel, so the channels of a route share one. */
export class ChannelPresence implements ChannelAttachment {
  readonly presences: PresenceRegistry;

  constructor(presences: PresenceRegistry) {
    this.presences = presences;
  }

  onPermissionsChanged(channel: AttachedChannel): void {
    for (const node of this.presences.values()) node.applyPermissions(channel);
  }

  onEnd(channel: AttachedChannel): void {
    for (const node of this.presences.values()) node.untrackAll(channel);
  }
}
