import { afterEach, beforeEach, vi } from "vitest";
import { type ConnectOptions, connect } from "../../../src/client.js";
import { channel, type EndpointOptions } from "../../../src/index.js";
import { Network } from "../../simulator/pages/network.js";
import { pass } from "../../simulator/pages/time.js";
import { asJwt, type Claims, jsonToken } from "../auth/json-tokens.js";
import { Prng } from "../prng.js";
import { useRoomCluster } from "../rooms/room-cluster.js";

export interface Setup {
  lifetimeS?: number;
  sub?: string;
  /** A cookie has the JSON of a token. */
  proof?: "token" | "jwt" | "cookie";
  /** One letter for each `secretKeyBase`. */
  keys?: string[];
  /** Whether the network is down for the first two seconds. */
  isOffline?: boolean;
  options?: ConnectOptions;
  connect?: typeof connect;
}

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

  const start = async (app: EndpointOptions["sockets"][string], setup: Setup = {}) => {
    const {
      lifetimeS = 3_600,
      sub = "ada",
      proof = "token",
      keys = ["a"],
      isOffline,
      connect: open = connect,
    } = setup;
    const startNode = (...letters: string[]) => {
      const secretKeyBase = letters.map((letter) => letter.repeat(64));
      return cluster().start(channel().join(), {
        sockets: { "/socket": app },
        ...(letters[0] && { secretKeyBase }),
      });
    };
    const node = await startNode(...keys);
    const network = new Network(cluster(), new Prng(1));
    const session: { claims: Claims | null; params: Record<string, string> } = { claims: {}, params: {} };

    function token() {
      const iat = Date.now() / 1_000;
      const json = session.claims && jsonToken({ sub, iat, exp: iat + lifetimeS, ...session.claims });
      return json && proof === "jwt" ? asJwt(json) : json;
    }
    if (proof === "cookie") network.cookie = () => token() ?? undefined;
    if (isOffline) network.drop(2_000);

    const client = open("ws://node/socket", {
      transport: network.transport,
      ...(proof !== "cookie" && { token }),
      params: () => session.params,
      ...setup.options,
    });
    ends.push(client.disconnect);
    await pass(500);

    const pushWarnings = () => warnings.filter((line) => line.startsWith("simurgh: push"));
    return { node, startNode, network, session, client, warnings, pushWarnings };
  };
  return Object.assign(start, { cluster });
}
