import { safely } from "../../client/listeners.js";
import type { ProviderEvents } from "./provider-types.js";

type Listener = (value: never) => void;

/** Listeners by the name of their event. As in y-websocket, adding the same one again has no effect. */
export class EventListeners {
  /** For each listener, whether it is called only once. */
  readonly #byEvent = new Map<string, Map<Listener, boolean>>();

  readonly on = (event: string, listener: Listener): void => void this.#of(event).set(listener, false);
  readonly once = (event: string, listener: Listener): void => void this.#of(event).set(listener, true);
  readonly off = (event: string, listener: Listener): void => void this.#of(event).delete(listener);

  emit<Name extends keyof ProviderEvents>(event: Name, value: ProviderEvents[Name]): void {
    for (const [listener, isOnce] of [...this.#of(event)]) {
      if (isOnce) this.off(event, listener);
      safely(() => listener(value as never)); // `YjsProvider` gives each listener the type of its event.
    }
  }

  #of(event: string): Map<Listener, boolean> {
    const listeners = this.#byEvent.get(event) ?? new Map<Listener, boolean>();
    this.#byEvent.set(event, listeners);
    return listeners;
  }
}
