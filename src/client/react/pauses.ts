import type { Socket } from "../socket.js";

/** What the latest `pause` of each socket waits for, unless `resume` has followed. */
const pauseWaits = new WeakMap<Socket, object>();

/** Closes the connection once the closing listeners are done, and keeps the topics. Nothing connects again before `resume`. */
export function pause(socket: Socket): void {
  const waits = [...socket.closingListeners].flatMap((listener) => listener() ?? []);
  pauseWaits.set(socket, waits);

  function stop(): void {
    if (pauseWaits.get(socket) !== waits) return;
    socket.isPaused = true;

    leaveUnusedTopics(socket);
    socket.detach();
    socket.setStatus("connecting");
  }
  if (waits.length === 0) stop();
  else void Promise.all(waits).then(stop);
}

/** Rejects the pushes that have kept them joined. */
export function leaveUnusedTopics(socket: Socket): void {
  for (const topic of socket.allTopics()) if (topic.subscribers.size === 0) topic.leave();
}

export function resume(socket: Socket): void {
  pauseWaits.delete(socket);
  socket.isPaused = false;
  socket.activate();
}
