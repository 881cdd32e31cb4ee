import type { Cancel } from "../shared/clock.js";
import type { ChannelAttachment } from "./attachment.js";

/** The topics that a channel has subscribed to with `ch.subscribe`. The subscriptions end with the channel. */
export class Subscriptions implements ChannelAttachment {
  #all: { readonly topic: string; readonly cancel: Cancel }[] = [];

  add(topic: string, cancel: Cancel): void {
    this.#all.push({ topic, cancel });
  }

  /** Ends all subscriptions to a topic. */
  remove(topic: string): void {
    for (const subscription of this.#all) {
      if (subscription.topic === topic) subscription.cancel();
    }
    this.#all = this.#all.filter((subscription) => subscription.topic !== topic);
  }

  onEnd(): void {
    for (const { cancel } of this.#all.splice(0)) cancel();
  }
}
