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

/** Ends what the hidden components of a paused client have begun, and rejects their pushes. */
export function abandon(socket: Socket): void {
  if (!socket.isPaused) return;

  for (const { subscribers } of socket.allTopics()) for (const { lease } of [...subscribers]) lease?.leave();
  leaveUnusedTopics(socket);
}

function leaveUnusedTopics(socket: Socket): void {
  for (const topic of socket.allTopics()) if (topic.subscribers.size === 0) topic.leave();
}

export function resume(socket: Socket): void {
  pauseWaits.delete(socket);
  socket.isPaused = false;
  socket.activate();
}
