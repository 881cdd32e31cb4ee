import { channel } from "simurgh";
import { z } from "zod";
import type { Added } from "../list-events.js";
import type { NodePart, PartHost } from "../messages.js";

interface OldList {
  readonly ids: string[];
}

interface NewList {
  readonly items: { readonly id: string }[];
  readonly migrations: number;
}

const push = z.object({ id: z.string() });

/** It also takes a state that it has converted before, so that clients can see if that happens. */
function migrate(stored: OldList | NewList): NewList {
  if ("items" in stored) return { ...stored, migrations: stored.migrations + 1 };
  return { items: stored.ids.map((id) => ({ id })), migrations: 1 };
}

const oldList = channel()
  .state((): OldList => ({ ids: [] }))
  .join(() => {})
  .action("add", push, ({ state }, { id }): Added => {
    state.ids.push(id);
    return { version: 1, ids: state.ids, migrations: 0 };
  });

const newList = channel()
  .state((): NewList => ({ items: [], migrations: 0 }), { version: 2, migrate })
  .join(() => {})
  .action("add", push, ({ state }, { id }): Added => {
    state.items.push({ id });
    return { version: 2, ids: state.items.map((item) => item.id), migrations: state.migrations };
  });

/** Rooms in two versions. Through `desk`, a client calls a room that no join has opened on the node. */
export default function listPart(_settings: object, { stateVersion, callRoom }: PartHost): NodePart {
  const desk = channel()
    .join(() => {})
    .on("add", push.extend({ topic: z.string() }), (_ch, { topic, id }) => callRoom(topic, "add", { id }));

  return { channels: { "list:*": stateVersion === 1 ? oldList : newList, desk } };
}
