import { afterEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { connect } from "../../src/client.js";
import { channel, phoenixToken, phoenixTokenVerifier, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

/** Accepts tokens that consist of their lifetime in seconds. */
const verifier: TokenVerifier = {
  verify: (token) => ({
    ok: true,
    token: {
      subject: "Ada",
      issuedAtS: Date.now() / 1_000,
      expiresAtS: Date.now() / 1_000 + Number(token),
      claims: {},
    },
  }),
};

const room = channel()
  .join(() => ({}))
  .on("ping", () => "pong");
const socketWith = (warningLeadMs: number) =>
  socket({ auth: { verifier, warningLeadMs } }).channel("room:*", room);

describe("the typed client renews its token", () => {
  const start = useEndpoints();
  const ends: (() => void)[] = [];
  afterEach(() => {
    for (const end of ends.splice(0)) end();
  });

  /** Connects with a token that expires after `firstLastsS`. The next token expires after an hour. */
  async function open(app: ReturnType<typeof socketWith>, firstLastsS: number) {
    const { port, endpoint } = await start({ sockets: { "/socket": app } });
    const tokens: string[] = [];
    const token = async () => {
      tokens.push(tokens.length === 0 ? String(firstLastsS) : "3600");
      return tokens.at(-1) ?? "";
    };
    const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket, token });
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    return { endpoint, lobby, tokens };
  }

  it("when the server warns that it expires, on the same connection", async () => {
    const { endpoint, lobby, tokens } = await open(socketWith(60_000), 3);
    await until(() => endpoint.stats().token_refreshes_total === 1, "the renewal");
    expect(await lobby.push("ping")).toBe("pong");
    expect(tokens).toEqual(["3", "3600"]);
    expect(endpoint.stats().connects_total).toBe(1);
  });

  it("when it reconnects after the token has expired", async () => {
    const { endpoint, lobby, tokens } = await open(socketWith(0), 0.1);
    await until(() => endpoint.stats().joins_total === 2 && lobby.status === "joined", "the second join");
    expect(tokens).toEqual(["0.1", "3600"]);
    expect(endpoint.stats().expired_closes_total).toBe(1);
  });
});

describe("the typed client with a token that the server refuses", () => {
  const start = useEndpoints();

  it("keeps its join waiting, says that it is refused, and joins with a better token", async () => {
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    onTestFinished(() => warn.mockRestore());
    const tokens = phoenixToken({ secret: "a secret of enough bytes for a token", salt: "user" });
    const app = socket({ auth: { verifier: phoenixTokenVerifier({ tokens }) } }).channel("room:*", room);
    const { port } = await start({ sockets: { "/socket": app } });

    let token = "forged";
    const address = `ws://127.0.0.1:${port}/socket`;
    const client = connect<typeof app>(address, { transport: WebSocket, token: () => token });
    onTestFinished(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    const joined = lobby.join();

    const error = await until(() => client.error, "the refusal");
    expect(error).toMatchObject({ isRefused: true, reason: undefined });
    expect([client.status, lobby.status, lobby.error]).toEqual(["connecting", "joining", undefined]);

    token = tokens.sign("Ada");
    await client.renewToken();
    await expect(joined).resolves.toEqual({});
    expect(client.error).toBeUndefined();
  });
});
