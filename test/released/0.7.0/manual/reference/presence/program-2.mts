import { presence } from "simurgh";

const names = new Map([["ann", "Ann"]]); // your database

const people = presence<{ device: string }, { name: string }>({
  fetch(_topic, presences) {
    const named = Object.entries(presences).map(([id, entry]) => {
      return [id, { ...entry, name: names.get(id) ?? id }] as const;
    });
    return Object.fromEntries(named);
  },

  handleMetas(topic, { joins, leaves }, present, node) {
    // Every node runs this, so `broadcast` would send one copy for each node.
    if (present.size === 0) node.localBroadcast("lobby", "chat_empty", { topic });
  },
});
