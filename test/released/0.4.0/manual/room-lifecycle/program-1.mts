import { channel, error } from "simurgh";

declare function findPage(topic: string): Promise<{ text: string } | undefined>;

async function load(topic: string) {
  const page = await findPage(topic);
  return page ?? error({ reason: "no such page" });
}

export const page = channel()
  .state(load, { idleMs: 60_000 })
  .join(() => {});
