import { describe, expect, it } from "vitest";
import { WebSocket } from "ws";
import { type RefuseOptions, refuse, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";

const verifier: TokenVerifier = {
  verify: (token) => ({ ok: false, reason: token === "later" ? "unavailable" : "expired" }),
};

describe("a refused client", () => {
  const start = useEndpoints();

  async function refusing(options?: RefuseOptions) {
    const seen: object[] = [];
    const byConnect = socket({
      connect({ params }) {
        seen.push({ ...params });
        return refuse(options);
      },
    });
    const { port, endpoint } = await start({
      sockets: {
        "/socket": { socket: byConnect, longpoll: true },
        "/users": { socket: socket({ auth: { verifier, param: "token" } }), longpoll: true },
      },
      secretKeyBase: "a".repeat(64),
    });
    return { host: `127.0.0.1:${port}`, endpoint, seen };
  }

  /** The close frame, or "failed" if the WebSocket has not opened. */
  function closeOf(url: string, protocols: string[] = [], origin?: string): Promise<unknown> {
    const client = new WebSocket(url, protocols, { headers: origin ? { origin } : {} });
    return new Promise((resolve) => {
      client.on("error", () => resolve("failed"));
      client.on("close", (code, reason) => resolve([code, String(reason)]));
    });
  }

  const asking = "vsn=2.0.0&phx_refusal=1";

  it.each([
    [{ reason: "session expired", body: "for the proxy" }, [4403, "session expired"]],
    [{ reason: "maintenance", status: 503 }, [4403, "maintenance"]],
    [{ reason: "€".repeat(50) }, [4403, "€".repeat(41)]],
    [undefined, [4403, ""]],
    [{ status: 401 }, [4403, ""]],
    [{ status: 503 }, "failed"],
    [{ status: 429 }, "failed"],
    [{ headers: { "set-cookie": "session=" } }, "failed"],
  ])("that asks learns of refuse(%j): %j", async (options, expected) => {
    const { host, endpoint, seen } = await refusing(options);

    expect(await closeOf(`ws://${host}/socket/websocket?${asking}`)).toEqual(expected);
    expect(seen).toEqual([{ vsn: "2.0.0" }]);
    expect(endpoint.stats()).toMatchObject({ refused_connects_total: 1, connects_total: 0 });
  });

  it("learns that its token is refused, but not why", async () => {
    const { host } = await refusing();
    const url = `ws://${host}/users/websocket?${asking}`;

    expect(await closeOf(url, ["phoenix", `base64url.bearer.phx.${btoa("old")}`])).toEqual([4403, ""]);
    expect(await closeOf(`${url}&token=later`)).toBe("failed");
  });

  it("gets the HTTP response if it does not ask, or if its page has a foreign origin", async () => {
    const { host } = await refusing({ reason: "session expired" });
    const foreign = "https://other.example";

    expect(await closeOf(`ws://${host}/socket/websocket?vsn=2.0.0`)).toBe("failed");
    expect(await closeOf(`ws://${host}/socket/websocket?${asking}`, [], foreign)).toBe("failed");

    const plain = await fetch(`http://${host}/socket/websocket?${asking}`);
    expect([plain.status, await plain.text()]).toEqual([403, ""]);
  });

  it("learns the same over long polling", async () => {
    const { host } = await refusing({ reason: "session expired" });
    const poll = async (target: string, headers = {}) =>
      (await fetch(`http://${host}${target}`, { headers })).json();

    expect(await poll(`/socket/longpoll?${asking}`)).toEqual({ status: 403, refused: "session expired" });
    expect(await poll(`/users/longpoll?${asking}`)).toEqual({ status: 403, refused: "" });
    expect(await poll("/socket/longpoll?vsn=2.0.0")).toEqual({ status: 403 });
    expect(await poll(`/socket/longpoll?${asking}`, { origin: "https://other.example" })).toEqual({
      status: 403,
    });
  });
});
