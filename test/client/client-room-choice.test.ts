import { expect, it, onTestFinished } from "vitest";
import { WebSocket } from "ws";
import { connect } from "../../src/client.js";
import { channel, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const start = useEndpoints();

const verifier: TokenVerifier = {
  verify: (role) => {
    const issuedAtS = Date.now() / 1_000;
    return {
      ok: true,
      token: { subject: "ada", issuedAtS, expiresAtS: issuedAtS + 3_600, claims: { role } },
    };
  },
};

it("a join that is answered during a sign-in shows only the room of the next connection", async () => {
  const waiting: (() => void)[] = [];
  const wait = () => new Promise<void>((resolve) => waiting.push(resolve));
  let isSlow = false;
  let rooms = 0;
  const visit = channel()
    .state(() => ({ number: ++rooms }))
    .join(() => (isSlow ? wait() : undefined))
    .action("end", (room) => room.end());
  const users = socket({ auth: { verifier }, connect: ({ token }) => ({ role: token.claims.role }) });
  const app = users.channel("visit", visit);
  const { port, endpoint } = await start({ sockets: { "/socket": app } });

  let token = async () => "patient";
  const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, {
    transport: WebSocket,
    token: () => token(),
  });
  onTestFinished(() => client.disconnect());
  const handle = client.channel("visit");
  const shown = new Set<number>();
  handle.onState(({ number }) => void shown.add(number));

  isSlow = true;
  const joined = handle.join().catch(String);
  await until(() => waiting.length === 1, "the join runs");
  isSlow = false;
  token = () => wait().then(() => "former patient");
  const renewed = client.renewToken();
  void client.channel("visit").join().catch(String);
  waiting[0]?.();
  await until(() => rooms === 1, "the first room is open");

  await endpoint.room("visit").call("end");
  (await until(() => waiting[1], "the client asks for its token"))();
  await Promise.all([renewed, joined]);
  expect([...shown]).toEqual([2]);
});
