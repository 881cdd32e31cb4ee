/** What docs/delivery-guarantees.md says the outbox does and does not protect. */

import { broadcast } from "simurgh/postgres";
import { describe, expect, it } from "vitest";
import { useOutboxNodes } from "../../support/postgres/outbox-nodes.js";
import { requireServer } from "../../support/servers.js";
import { until } from "../../support/wait.js";

describe.skipIf(requireServer("pg_ctlcluster").missing)("a message of a transaction", () => {
  const { newDatabase, startNode } = useOutboxNodes();

  it("survives the end of all nodes while it waits in the outbox, but not after its broadcast", async () => {
    const { url, client } = await newDatabase();
    const first = await startNode(url);
    await broadcast(client, "room:1", "new_msg", { n: 1 });
    const isEmpty = async () => (await client.query("select from simurgh.outbox")).rowCount === 0;
    await until(isEmpty, "the message is broadcast and deleted");
    await first.endpoint.stop();

    await broadcast(client, "room:1", "new_msg", { n: 2 });
    const second = await startNode(url);
    await until(() => second.numbers().includes(2), "the waiting message is broadcast");

    const { messages } = await second.endpoint.history("room:1");
    expect(messages.map(({ payload }) => payload)).toEqual([{ n: 2 }]);
  });
});
