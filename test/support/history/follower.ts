import type { Channel, Socket } from "phoenix";
import { expect } from "vitest";
import { answerOf } from "../chat/chat-client.js";
import { until } from "../wait.js";

/** A client of `room:1` that resumes with phoenix.js alone, as docs/protocol.md shows it. */
export class Follower {
  readonly channel: Channel;
  /** Without the event `history`. */
  readonly received: unknown[] = [];
  readonly recovered: boolean[] = [];
  position: string;

  constructor(client: Socket, position = "", name = "") {
    this.position = position;
    this.channel = client.channel("room:1", () => ({ since: `${this.position},${name}`, name }));
    this.channel.onMessage = (event, payload, ref) => {
      if (/^[a-z]/.test(String(ref ?? ""))) this.position = String(ref);
      if (event === "history") this.recovered.push(payload.recovered);
      else if (!/^(phx_|chan_reply|position)/.test(event)) this.received.push(payload.n ?? payload);
      return payload;
    };
  }

  async join(): Promise<this> {
    expect(await answerOf(this.channel.join())).toMatchObject({ status: "ok" });
    await until(() => this.recovered.length > 0, "the client receives the event history");
    return this;
  }
}
