import { describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { tappedClient } from "../support/clients/tapped-client.js";

const table = channel()
  .state(() => ({ enters: 0 }))
  .join(() => {})
  .enter((room) => void room.state.enters++)
  .action("who", (room) => ({ id: room.member?.id, enters: room.state.enters }));
const app = socket().channel("table", table);

describe("simurgh/client without a user", () => {
  const start = useEndpoints();

  it("is one member across its reconnects, and another client is another", async () => {
    const { port } = await start({ sockets: { "/socket": app } });
    const first = tappedClient<typeof app>(port);
    const [own, other] = [
      first.client.channel("table"),
      tappedClient<typeof app>(port).client.channel("table"),
    ];

    await own.join();
    const before = await own.push("who");
    first.cut();
    expect(await own.push("who")).toEqual({ id: before.id, enters: 1 });
    expect(first.up.count("phx_join")).toBe(2);

    await other.join();
    expect(await other.push("who")).toMatchObject({ enters: 2 });
  });
});
