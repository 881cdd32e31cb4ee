import type { Handle } from "../handle.js";
import type { AnyChannelOptions, Keep } from "../options.js";
import type { Socket } from "../socket.js";
import type { Topic } from "../topic.js";
import { Database } from "./database.js";
import { eraseStates, KeptUser } from "./kept-user.js";
import { Tabs } from "./tabs.js";

/** Options of `indexedDb`. */
export interface IndexedDbOptions {
  /**
   * Called once for each reason why nothing can be kept, as when IndexedDB is missing or full. While that lasts, channels work as they
   * do without `keep`. Default: the error is logged to the console.
   */
  readonly onError?: ((error: Error) => void) | undefined;
}

const users = new WeakMap<Socket, KeptUser>();

/**
 * For the option `keep` of a channel, which then keeps its last confirmed state and its waiting actions in IndexedDB. Call it once,
 * outside of components.
 */
export function indexedDb({ onError = logError }: IndexedDbOptions = {}): Keep {
  const database = new Database();
  const tabs = new Tabs();

  const keep = {
    eraseStates: () => eraseStates(database, () => true),
    check,
    attach(socket: Socket, topic: Topic, handle: Handle): void {
      const user = users.get(socket) ?? new KeptUser(socket, { keep, database, tabs, onError });
      users.set(socket, user);
      user.attach(topic, handle);
    },
  };
  return keep;
}

function check({ options: { token, user } }: Socket, { onRefused, timeoutMs }: AnyChannelOptions): void {
  if (token && !user)
    throw new TypeError("`keep` requires the client's `user` option, which tells whose data to show");
  if (!onRefused)
    throw new TypeError("`keep` requires `onRefused`, because a push's promise doesn't outlast a reload");
  if (timeoutMs !== undefined && timeoutMs !== Number.POSITIVE_INFINITY)
    throw new TypeError("`keep` keeps only pushes without a timeout: remove the channel's `timeoutMs`");
}

function logError({ message }: Error): void {
  console.error(`simurgh: ${message}`);
}
