import type { PubSubAdapter, PubSubHost } from "../../../src/cluster/pubsub-adapter.js";

/** An engine that the test controls. It records all calls. */
export class FakeAdapter implements PubSubAdapter {
  readonly engine = "fake";
  healthy = true;
  readonly subscribed = new Set<string>();
  readonly published: { readonly topic: string; readonly data: Uint8Array }[] = [];
  host: PubSubHost | undefined = undefined;
  /** Returned by `subscribe`. */
  announcing: (topic: string) => Promise<void> | undefined = () => undefined;
  /** Thrown by `publish`. */
  refusal: Error | undefined = undefined;
  /** Called by `start`. */
  starting: () => Promise<void> = () => Promise.resolve();
  stops = 0;

  start(host: PubSubHost): Promise<void> {
    this.host = host;
    return this.starting();
  }

  stop(): Promise<void> {
    this.stops += 1;
    return Promise.resolve();
  }

  subscribe(topic: string): Promise<void> | undefined {
    const announced = this.announcing(topic);
    this.subscribed.add(topic);
    return announced;
  }

  unsubscribe(topic: string): void {
    this.subscribed.delete(topic);
  }

  publish(topic: string, data: Uint8Array): void {
    if (this.refusal !== undefined) throw this.refusal;
    this.published.push({ topic, data });
  }

  nodes(): readonly string[] {
    return [];
  }

  stats(): Readonly<Record<string, number>> {
    return {};
  }
}
