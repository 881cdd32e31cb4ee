import { createElement, StrictMode } from "react";
import { beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { WebSocket } from "ws";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { type ConnectOptions, connect, presenceList } from "../../src/client.js";
import { channel, error, presence, socket, type TokenVerifier } from "../../src/index.js";
import { useChannel, useEventList, usePresence } from "../../src/react.js";
import { openReactPage } from "../support/browser/react-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { speedUpTime } from "../support/fast-time.js";
import { until } from "../support/wait.js";

const start = useEndpoints();

/** A token is `user role`, or `user role seconds`. */
const verifier: TokenVerifier = {
  verify(token) {
    if (token === "unknown") return { ok: false, reason: "unavailable" };

    const [subject, role, lifetimeS = 3_600] = token.split(" ");
    const issuedAtS = Date.now() / 1_000;
    return {
      ok: true,
      token: { subject, issuedAtS, expiresAtS: issuedAtS + Number(lifetimeS), claims: { role } },
    };
  },
};

class Blocked {
  constructor() {
    throw new Error("no WebSockets");
  }
}

const transports = [
  ["a WebSocket", {}],
  ["long polling", { transport: Blocked, longPollFallbackMs: 1_000 }],
] as const;

async function open(first: string, options: ConnectOptions = {}) {
  const people = presence();
  const room = channel<{ note: { text: string } }, { who: string }>()
    .history("note")
    .state(() => ({ acts: [] as string[] }))
    .view((state, { who }) => ({ ...state, for: who }))
    .action("act", (room, _payload, { who }) => void room.state.acts.push(who))
    .action("end", (room) => room.end())
    .join(z.object({ page: z.number().optional() }), (ch, params) => {
      if (ch.topic === "room:ada" && !ch.assigns.who.startsWith("ada")) return error({ reason: "private" });
      if (ch.topic === "room:admin" && !ch.assigns.who.endsWith("admin")) return error({ reason: "private" });
      ch.afterJoin(() => {
        people.track(ch, ch.assigns.who, {});
        people.pushState(ch);
        ch.push("note", { text: `hello ${ch.assigns.who}` });
      });
      return { who: ch.assigns.who, ...params };
    });
  const app = socket({
    auth: { verifier },
    connect: ({ token }) => ({ who: `${token.subject} ${token.claims.role}` }),
    id: () => "all",
  }).channel("room:*", room);
  const sockets = { "/socket": { socket: app, longpoll: true } };
  const { port, endpoint } = await start({ sockets, presence: people });

  const session: { token: string | null | Promise<string> } = { token: first };
  const client = connect<typeof app>(`ws://127.0.0.1:${port}/socket`, {
    transport: WebSocket,
    token: () => session.token,
    ...options,
  });
  onTestFinished(() => client.disconnect());

  const lobby = client.channel("room:lobby");
  await lobby.join();
  const acts = async () => Object(await endpoint.room("room:lobby").state()).acts;

  /** Ends the connection. The client waits for its next token until the returned function is called. */
  async function interrupt() {
    let give = (_token: string) => {};
    session.token = new Promise((resolve) => {
      give = resolve;
    });
    endpoint.disconnect("all");
    await until(() => lobby.status === "errored", "the connection is lost");
    return give;
  }
  return { endpoint, client, session, lobby, acts, interrupt };
}

beforeEach(() => {
  const spies = [vi.spyOn(console, "warn"), vi.spyOn(console, "error")];
  for (const spy of spies) spy.mockImplementation(() => {});
  return () => vi.restoreAllMocks();
});

describe.each(transports)("over %s, a revocation", (_way, options) => {
  it.each(["is idle", "keeps pushing"])("clears a page that %s, and gets no new token", async (activity) => {
    const { endpoint, session, lobby } = await open("ada admin", options);
    const pushing = setInterval(() => activity === "is idle" || lobby.push("act").catch(() => {}), 1);
    onTestFinished(() => clearInterval(pushing));

    session.token = new Promise(() => {});
    endpoint.revoke({ user: "ada", issuedBefore: new Date() });
    await until(() => lobby.status === "errored", "the connection is closed");
    expect([lobby.state, lobby.reply]).toEqual([undefined, undefined]);
  });
});

it("a binding whose subscription has ended can't push for the next user", async () => {
  const { client, session, acts } = await open("ada admin");
  const lobby = bindChannel(client, "room:lobby");
  lobby.subscribe(() => {})();

  session.token = "bob admin";
  void client.renewToken();
  await expect(lobby.push("act")).rejects.toThrow("another user has signed in");
  expect(await acts()).toEqual([]);
});

describe.each(transports)("over %s, other claims", (_way, options) => {
  it("apply to the pushes and joins that follow renewToken()", async () => {
    const { client, session, lobby, acts } = await open("ada admin", options);

    session.token = "ada guest";
    void client.renewToken();
    const [pushed, joined] = [lobby.push("act"), client.channel("room:2").join()];

    expect(await joined).toEqual({ who: "ada guest" });
    await pushed;
    expect(await acts()).toEqual(["ada guest"]);
  });

  it("apply after an automatic renewal", async () => {
    speedUpTime(3);
    const { session, lobby, acts } = await open("ada admin 4", options);

    session.token = "ada guest";
    await until(() => lobby.state?.for === "ada guest", "the view is that of a guest");
    await lobby.push("act");
    expect(await acts()).toEqual(["ada guest"]);
  });
});

describe("a push that waits for a connection", () => {
  it.each([
    ["other claims", "ada admin", "claims changed"],
    ["another user", "omar guest", "another user has signed in"],
  ])("is rejected if the next token has %s", async (_what, next, reason) => {
    const { lobby, acts, interrupt } = await open("ada guest");
    const give = await interrupt();

    const pushed = lobby.push("act");
    give(next);
    await expect(pushed).rejects.toMatchObject({ status: "closed", reason });

    await lobby.push("act");
    expect(await acts()).toEqual([next]);
  });

  it("is sent if the next token has the same claims", async () => {
    const { lobby, acts, interrupt } = await open("ada guest");
    const give = await interrupt();

    const pushed = lobby.push("act");
    give("ada guest 600");
    await pushed;
    expect(await acts()).toEqual(["ada guest"]);
  });

  it("is not sent as the next user if it was made after a sign-out", async () => {
    const { client, session, lobby, acts } = await open("ada guest");
    session.token = null;
    await client.renewToken();
    await until(() => client.error?.isRefused, "the refusal");

    const pushed = lobby.push("act");
    session.token = "omar guest";
    await expect(pushed).rejects.toMatchObject({ reason: "another user has signed in" });
    expect(await acts()).toEqual([]);
  });
});

describe("a join after renewToken()", () => {
  it.each(["ada admin", "omar guest"])(
    "replaces one that is under way, with the token of %s",
    async (next) => {
      const { client, session, lobby } = await open("ada admin");
      const other = client.channel("room:2");
      void other.join({ page: 1 });

      // The token comes after the reply to the first join.
      session.token = lobby.push("act").then(() => next);
      void client.renewToken();
      expect(await other.join({ page: 2 })).toMatchObject({ who: next, page: 2 });
    },
  );

  it("of a joined topic has the next user's reply", async () => {
    const { client, session } = await open("ada admin");
    session.token = "omar guest";
    void client.renewToken();

    expect(await client.channel("room:lobby").join()).toEqual({ who: "omar guest" });
  });
});

it("a push after renewToken() runs with the token of that call, although the next one is another user's", async () => {
  const tokens = ["ada admin", "ada guest", "omar guest"];
  const { client, lobby, acts } = await open("", { token: () => tokens.shift() });

  void client.renewToken();
  await lobby.push("act");
  expect(await acts()).toEqual(["ada guest"]);
});

it("a channel for admins is cleared at a demotion, and joined again at a promotion", async () => {
  const { client, lobby, interrupt } = await open("ada admin");
  const admin = client.channel("room:admin");
  await admin.join();

  (await interrupt())("ada guest");
  await until(() => admin.status === "closed", "the refusal");
  expect([admin.state, admin.reply]).toEqual([undefined, undefined]);
  await lobby.join();

  (await interrupt())("ada admin");
  await until(() => admin.state?.for === "ada admin", "the channel is joined");
});

type Opened = Awaited<ReturnType<typeof open>>;

describe.each<readonly [string, (opened: Opened) => Promise<unknown>]>([
  [
    "renewToken() without a token",
    ({ client, session }) => {
      session.token = null;
      return client.renewToken();
    },
  ],
  [
    "renewToken() without a connection",
    async ({ client, interrupt }) => {
      await interrupt();
      await client.renewToken();
    },
  ],
  [
    "renewToken() with a token that cannot be checked",
    ({ client, session }) => {
      session.token = "unknown";
      return client.renewToken();
    },
  ],
  [
    "a refusal of the next token",
    ({ endpoint, session, client }) => {
      session.token = null;
      endpoint.disconnect("all");
      return until(() => client.error?.isRefused, "the refusal");
    },
  ],
  [
    "a revocation",
    ({ endpoint, session, lobby }) => {
      session.token = null;
      endpoint.revoke({ user: "ada", issuedBefore: new Date() });
      return until(() => lobby.status === "errored", "the connection is closed");
    },
  ],
])("%s", (_how, signOut) => {
  it("clears all channels, even those that are left or have ended", async () => {
    const opened = await open("ada admin");
    const [left, ended] = [opened.client.channel("room:left"), opened.client.channel("room:ended")];
    const all = [opened.lobby, left, ended];
    await Promise.all([left.join(), ended.join()]);
    await until(() => all.every((one) => presenceList(one).count === 1), "the presences");
    left.leave();
    await ended.push("end");
    await until(() => ended.hasEnded, "the end of the room");

    const held = () => all.map((one) => [one.state?.for, one.reply?.who, presenceList(one).count]);
    expect(held().map(([view]) => view)).toEqual(["ada admin", "ada admin", "ada admin"]);
    let heard: unknown;
    opened.lobby.onStatus(() => {
      heard = opened.lobby.state;
    });

    await signOut(opened);
    expect(held()).toEqual(all.map(() => [undefined, undefined, 0]));
    expect(heard).toBeUndefined();
  });
});

it("a connection of another user clears a channel that refuses them, and no channel is joined without a state", async () => {
  const { client, lobby, interrupt } = await open("ada admin");
  const own = client.channel("room:ada");
  await own.join();
  const give = await interrupt();

  const whenJoined: unknown[] = [];
  lobby.onStatus(() => lobby.status === "joined" && whenJoined.push(lobby.state?.for));
  give("omar guest");

  await until(() => own.status === "closed" && lobby.status === "joined", "both joins are answered");
  expect([own.state, own.reply, whenJoined]).toEqual([undefined, undefined, ["omar guest"]]);
});

it("the hooks show nothing of the previous user, and the history again for the next one", async () => {
  const { endpoint, client, session, lobby } = await open("ada admin");
  lobby.leave();
  endpoint.broadcast("room:lobby", "note", { text: "kept" });

  function Lobby() {
    const room = useChannel(client, "room:lobby", { since: "-5" });
    const notes = useEventList(room, "note").map(({ text }) => text);
    return JSON.stringify([room.state?.for, usePresence(room).map(({ key }) => key), notes.sort()]);
  }
  const page = await openReactPage();
  onTestFinished(() => page.close());
  await page.render(createElement(StrictMode, null, createElement(Lobby)));
  const shows = (...parts: unknown[]) => expect.poll(() => page.text).toBe(JSON.stringify(parts));
  await shows("ada admin", ["ada admin"], ["hello ada admin", "kept"]);

  session.token = null;
  await client.renewToken();
  await shows(null, [], []);

  session.token = "omar guest";
  await client.renewToken();
  await shows("omar guest", ["omar guest"], ["hello omar guest", "kept"]);
});
