import { describe, expect, it } from "vitest";
import type { MountOptions } from "../../src/sockets/mount-options.js";
import { socket } from "../../src/sockets/socket-definition.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { shakeHands } from "../support/transports/handshake.js";

const start = useEndpoints();

/** Offers subprotocols. Returns the status, the selected subprotocol, and the token for `connect`. */
async function offer(protocols: string | undefined, options: Partial<MountOptions>) {
  let authToken: string | undefined;
  const users = socket({
    connect(request) {
      authToken = request.authToken;
      return {};
    },
  });
  const { port } = await start({ sockets: { "/socket": { socket: users, ...options } } });
  const offered = { headers: { "sec-websocket-protocol": protocols } };
  const { status, headers } = await shakeHands(port, "/socket/websocket", offered);
  return [status, headers["sec-websocket-protocol"], authToken];
}

describe("an auth token in the subprotocols", () => {
  const prefix = "base64url.bearer.phx.";
  const token = `${prefix}bXktYXV0aC10b2tlbg`;

  it("is passed to connect, and the response selects phoenix", async () => {
    expect(await offer(`phoenix, ${token}`, {})).toEqual([101, "phoenix", "my-auth-token"]);
    expect(await offer(`${token},phoenix`, {})).toEqual([101, "phoenix", "my-auth-token"]);
  });

  it("without phoenix gets no subprotocol in the response", async () => {
    expect(await offer(token, {})).toEqual([101, undefined, "my-auth-token"]);
  });

  it("may be empty, padded, or in the standard alphabet", async () => {
    expect(await offer(`phoenix, ${prefix}`, {})).toEqual([101, "phoenix", ""]);
    expect(await offer(`phoenix, ${prefix}Pj4/Pz8+`, {})).toEqual([101, "phoenix", ">>???>"]);
    expect(await offer(`phoenix, ${prefix}w6Q`, {})).toEqual([101, "phoenix", "ä"]);
  });

  it.each(["a", "ab.d", "a~bc", "abcde"])("is ignored if it is not valid base64: %j", async (encoded) => {
    expect(await offer(`phoenix, ${prefix}${encoded}`, {})).toEqual([101, "phoenix", undefined]);
  });

  it("is ignored if there are several", async () => {
    expect(await offer(`phoenix, ${token}, ${prefix}b3RoZXI`, {})).toEqual([101, "phoenix", undefined]);
  });

  it("can be combined with other subprotocols", async () => {
    const options = { websocket: { subprotocols: ["json"] } };
    expect(await offer(`json, ${token}`, options)).toEqual([101, "json", "my-auth-token"]);
    expect(await offer(`json, phoenix, ${token}`, options)).toEqual([101, "phoenix", "my-auth-token"]);
    expect(await offer(`other, ${token}`, options)).toEqual([403, undefined, undefined]);
  });
});

describe("subprotocols", () => {
  const mountOf = (...subprotocols: string[]) => ({ websocket: { subprotocols } });

  it("are ignored by default", async () => {
    expect(await offer("a, b", {})).toEqual([101, undefined, undefined]);
  });

  it("are answered with the first configured one that the client offers", async () => {
    expect(await offer("b, a", mountOf("a", "b"))).toEqual([101, "a", undefined]);
    expect(await offer("b", mountOf("a", "b"))).toEqual([101, "b", undefined]);
  });

  it("are refused if none of them is configured", async () => {
    expect(await offer("c", mountOf("a", "b"))).toEqual([403, undefined, undefined]);
    expect(await offer("a", mountOf())).toEqual([403, undefined, undefined]);
  });

  it("are optional", async () => {
    expect(await offer(undefined, mountOf("a"))).toEqual([101, undefined, undefined]);
  });
});
