import { afterEach, beforeEach, vi } from "vitest";
import { connect } from "../../../src/client.js";
import { channel, type EndpointOptions } from "../../../src/index.js";
import { Network } from "../../simulator/pages/network.js";
import { pass } from "../../simulator/pages/time.js";
import { type Claims, jsonToken } from "../auth/json-tokens.js";
import { Prng } from "../prng.js";
import { useRoomCluster } from "../rooms/room-cluster.js";

/** Starts a node and a client in fake time. Each token has the current `session.claims`. Call it within `describe`. */
export function useSimulatedClient() {
  const cluster = useRoomCluster();
  const warnings: string[] = [];
  const ends: (() => void)[] = [];

  beforeEach(() => {
    const prng = new Prng(1);
    warnings.length = 0;
    vi.spyOn(Math, "random").mockImplementation(() => prng.fraction());
    vi.spyOn(console, "warn").mockImplementation((line) => void warnings.push(line));
  });
  afterEach(() => {
    for (const end of ends.splice(0)) end();
    vi.restoreAllMocks();
  });

  return async (app: EndpointOptions["sockets"][string], { lifetimeS = 3_600, sub = "ada" } = {}) => {
    const startNode = (key: string) =>
      cluster().start(channel().join(), { sockets: { "/socket": app }, secretKeyBase: key.repeat(64) });
    const node = await startNode("a");
    const network = new Network(cluster(), new Prng(1));
    const session: { claims: Claims | null; params: Record<string, string> } = { claims: {}, params: {} };

    function token() {
      const iat = Date.now() / 1_000;
      return session.claims && jsonToken({ sub, iat, exp: iat + lifetimeS, ...session.claims });
    }
    const client = connect("ws://node/socket", {
      transport: network.transport,
      token,
      params: () => session.params,
    });
    ends.push(client.disconnect);
    await pass(500);

    const pushWarnings = () => warnings.filter((line) => line.startsWith("simurgh: push"));
    return { node, startNode, network, session, client, pushWarnings };
  };
}
