/** A handler that relays events never gets a token. */

import { describe, expect, it, onTestFinished } from "vitest";
import { channel, socket } from "../../src/index.js";
import { jsonToken, jsonVerifier } from "../support/auth/json-tokens.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { nextJson, openLongPoll, openWire, sendJson } from "../support/clients/wire-client.js";

const token = jsonToken({ sub: "ada" });

describe("a renewed token", () => {
  const startEndpoint = useEndpoints();
  const rows = ["websocket", "longpoll"].flatMap((transport) => [
    { transport, hasAuth: true, isNamed: true, topic: "phoenix" },
    { transport, hasAuth: false, isNamed: true, topic: "phoenix" },
    { transport, hasAuth: false, isNamed: false, topic: "phoenix" },
    { transport, hasAuth: false, isNamed: false, topic: "chat" },
  ]);

  it.each(rows)("reaches no handler: %j", async ({ transport, hasAuth, isNamed, topic }) => {
    const relayed: unknown[] = [];
    const relay = channel()
      .join()
      .onOther((_ch, event, payload) => relayed.push([event, payload]));
    const app = hasAuth ? socket({ auth: { verifier: jsonVerifier } }) : socket();
    const { port } = await startEndpoint({
      sockets: { "/socket": { socket: app.channel("*", relay), longpoll: true } },
    });

    const open = transport === "websocket" ? openWire : openLongPoll;
    const client = await open(port, `/socket/${transport}?vsn=2.0.0`, {
      headers: { authorization: `Bearer ${token}` },
    });
    onTestFinished(() => client.close());

    const messages = [
      [null, "1", "phoenix", "heartbeat", isNamed ? { client: "thenameoftheclient" } : {}],
      ["2", "2", topic, "phx_join", {}],
      [null, "3", topic, "access_token", { access_token: token }],
    ];
    for (const message of messages) {
      await sendJson(client, message);
      expect(await nextJson(client)).toMatchObject({ 1: message[1], 3: "phx_reply" });
    }
    expect(relayed).toEqual([]);
  });
});

it("no channel can have the topic phoenix", () => {
  expect(() => socket().channel("phoenix", channel().join())).toThrow("carries heartbeats and tokens");
});
