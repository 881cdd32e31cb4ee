import { webSocketDefaults } from "../options/option-groups.js";
import { forLastRelease } from "../shared/for-last-release.js";
import { OK, Reply } from "../shared/result.js";
import type { SessionAttachment } from "./attachment.js";
import type { SessionHost } from "./host.js";
import type { Vsn } from "./protocol/vsn.js";

const NAME = /^[a-z0-9]{1,32}$/;

interface Greeter {
  readonly vsn: Vsn;
  readonly mount: Pick<SessionHost, "websocket" | "limits">;
  readonly writer: { sendsCodes: boolean };
  clientName: string | undefined;
  takesDiffs: boolean;
}

/**
 * The reply to a heartbeat. Clients of this package send their name with the first one. They get the limits of the socket, and stay
 * below them.
 */
export function answerHeartbeat(
  session: Greeter,
  payload: unknown,
  attachments: readonly SessionAttachment[],
): Reply {
  const { client: name, diffs } = Object(payload);
  if (session.vsn !== "2.0.0" || typeof name !== "string" || !NAME.test(name)) return OK;

  session.clientName = name;
  session.takesDiffs = diffs === true;
  session.writer.sendsCodes = true;

  const { websocket, limits } = session.mount;
  const all = {
    ...forLastRelease.hello,
    frame_bytes: (websocket ?? webSocketDefaults).frameBytesMax,
    bytes_per_s: limits.bytesPerS,
    bytes_burst: limits.bytesBurstMax,
    messages_per_s: limits.messagesPerS,
    messages_burst: limits.messagesBurstMax,
  };
  const finite = Object.fromEntries(Object.entries(all).filter(([, limit]) => Number.isFinite(limit)));
  return new Reply("ok", Object.assign(finite, ...attachments.map((attachment) => attachment.hello?.())));
}
