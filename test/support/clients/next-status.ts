interface WithStatus {
  readonly status: string;
  onStatus(listener: () => void): () => void;
}

/** Resolves when a handle changes to this status. Polling could miss it, because a retry's random delay can be close to zero. */
export function nextStatus<Handle extends WithStatus>(
  handle: Handle,
  status: Handle["status"],
): Promise<void> {
  return new Promise((resolve) => {
    const stopListening = handle.onStatus(() => {
      if (handle.status !== status) return;
      stopListening();
      resolve();
    });
  });
}
