/** What docs/delivery-guarantees.md says the outbox does and does not protect. */

import { channel, socket } from "simurgh";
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

  it("arrives twice without history, and once with it, if the relay fails before it has deleted the row", async () => {
    const { url, client } = await newDatabase();
    const kept = channel<{ new_msg: object }>()
      .history("new_msg")
      .join(() => {});
    const plain = channel<{ new_msg: object }>().join(() => {});
    const node = await startNode(url, {
      sockets: { "/socket": socket().channel("room:*", kept).channel("plain:*", plain) },
    });
    const plainMessages: unknown[] = [];
    node.endpoint.subscribe("plain:1", ({ payload }) => void plainMessages.push(payload));

    // A sequence is not rolled back, so only the first deletion ends the session of the relay.
    await client.query(`
      create sequence deletions;
      create function fail_once() returns trigger language plpgsql as $$
      begin
        if nextval('deletions') = 1 then perform pg_terminate_backend(pg_backend_pid()); end if;
        return old;
      end $$;
      create trigger fail_once before delete on simurgh.outbox for each row execute function fail_once()`);
    await client.query(`select simurgh.broadcast('plain:1', 'new_msg', '{"n": 1}'),
      simurgh.broadcast('room:1', 'new_msg', '{"n": 1}')`);
    await until(() => plainMessages.length > 0, "the first attempt");
    await broadcast(client, "room:1", "new_msg", { n: 2 });

    await until(() => node.numbers().includes(2) && plainMessages.length > 1, "the second attempt");
    expect(plainMessages).toEqual([{ n: 1 }, { n: 1 }]);
    expect(node.numbers()).toEqual([1, 2]);
  });
});
