import { blockedWebSockets } from "../balancer.js";
import type { ClientModule } from "../releases.js";
import type { PushResult, Transport, User } from "./user.js";

/** A user of `simurgh/client`, with its default settings. */
export function simurghUser(
  { connect, ChannelError }: ClientModule,
  url: string,
  transport: Transport,
  params: Record<string, string> = {},
): User {
  const client = connect(
    url,
    transport === "longpoll"
      ? { params: { ...params, ...blockedWebSockets }, longPollFallbackMs: 2_500 }
      : { params },
  );

  function resultOf(error: unknown): PushResult {
    if (error instanceof ChannelError && error.status === "timeout") return { status: "unanswered" };
    return { status: "error", reason: String(error) };
  }

  return {
    repeatsPushes: true,
    disconnect: () => client.disconnect(),

    join(topic, since, listener) {
      const channel = client.channel(topic);
      for (const event of listener.events) channel.on(event, (payload) => listener.onEvent(event, payload));
      if (listener.onState !== undefined) channel.onState(listener.onState);
      channel.onStatus(() => {
        if (channel.status === "joined") listener.onJoin(channel.reply);
        if (channel.status === "closed") listener.onClose?.(channel.hasEnded);
      });

      // After a rejection the client either joins again, or `isJoined` stays false, which the judge reports.
      channel.join({ since }).catch(() => {});

      return {
        get isJoined() {
          return channel.status === "joined";
        },
        push: (event, payload) =>
          channel.push(event, payload).then((response) => ({ status: "ok", response }), resultOf),
      };
    },
  };
}
