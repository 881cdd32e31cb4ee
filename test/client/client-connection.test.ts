import { afterEach, describe, expect, it, vi } from "vitest";
import { WebSocket } from "ws";
import { type Client, connect } from "../../src/client.js";
import { channel, socket, type TokenVerifier } from "../../src/index.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const verifier: TokenVerifier = {
  verify: (token) => ({ ok: true, token: { subject: token, issuedAtS: Date.now() / 1_000, claims: {} } }),
};
/** Each of them ends a handler. */
const answers: (() => void)[] = [];
const room = channel<{ said: { by: string } }, { user: string }>()
  .join((ch) => ({ user: ch.assigns.user }))
  .on("say", (ch) => ch.broadcast("said", { by: ch.assigns.user }))
  .on("who", (ch) => ({ user: ch.assigns.user }))
  .on("later", () => new Promise<void>((resolve) => void answers.push(resolve)));
const withAuth = socket({
  auth: { verifier },
  connect: ({ token }) => ({ user: token.subject ?? "" }),
}).channel("room:*", room);
/** Reads the token itself, as sockets without `auth` can. */
const withoutAuth = socket({ connect: ({ authToken }) => ({ user: authToken ?? "" }) }).channel(
  "room:*",
  room,
);
type App = typeof withAuth;

describe("the connection of a client", () => {
  const start = useEndpoints();
  const ends: (() => void)[] = [];
  afterEach(() => {
    for (const answer of answers.splice(0)) answer();
    for (const end of ends.splice(0)) end();
    vi.useRealTimers();
  });

  it("does not exist during server rendering", async () => {
    vi.useFakeTimers();
    const [warn, error] = [vi.spyOn(console, "warn"), vi.spyOn(console, "error")];
    const token = vi.fn(() => "Ada");
    const client: Client<App> = connect<App>("/socket", { token });
    const lobby = client.channel("room:lobby");
    lobby.on("said", () => {});
    void lobby.join();
    void lobby.push("say");
    await client.renewToken();
    expect(client).toMatchObject({ status: "connecting", error: undefined });
    expect(vi.getTimerCount()).toBe(0);
    for (const never of [warn, error, token]) expect(never).not.toHaveBeenCalled();
    client.disconnect();
  });

  it("says in React Native why a path is not enough", async () => {
    vi.useFakeTimers();
    vi.stubGlobal("navigator", { product: "ReactNative" });
    const warn = vi.spyOn(console, "warn").mockImplementation(() => {});
    ends.push(() => vi.unstubAllGlobals());
    class NativeSocket {
      constructor(url: string) {
        throw new Error(`no scheme in ${url.split("?")[0]}`);
      }
    }
    const client = connect("/socket", { transport: NativeSocket });
    await vi.advanceTimersByTimeAsync(4_000);
    warn.mockRestore();
    client.disconnect();
    expect(client.error?.message).toContain("(Error: no scheme in /socket/websocket): check address");
  });

  it("needs a function for its tokens, because they expire", () => {
    const options = JSON.parse('{ "token": "Ada" }');
    expect(() => connect("/socket", options)).toThrow("`token` must be a function that returns it");
  });

  it.each([
    ["on a socket with auth", withAuth, "another user has signed in"],
    // It may be the same user, so the client first waits for the reply.
    ["on a socket that reads the token itself", withoutAuth, "connection lost"],
  ])("belongs to the user who has signed in last, %s", async (_where, app, reason) => {
    const { port, endpoint } = await start({ sockets: { "/socket": app } });
    let user = "Ada";
    const url = `ws://127.0.0.1:${port}/socket`;
    const client = connect<typeof app>(url, { transport: WebSocket, token: () => user });
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    expect(await lobby.join()).toEqual({ user: "Ada" });
    const ofAda = lobby.push("later");
    user = "Omar";
    const renewed = client.renewToken();
    const ofOmar = lobby.push("who");
    await expect(ofAda).rejects.toMatchObject({ reason });
    await renewed;
    expect(await ofOmar).toEqual({ user: "Omar" });
    expect(lobby.reply).toEqual({ user: "Omar" });
    expect(endpoint.stats().connects_total).toBe(2);
  });

  it("stays closed after `disconnect`, also if a token comes later", async () => {
    const { port, endpoint } = await start({ sockets: { "/socket": withAuth } });
    let give = (_token: string) => {};
    const later = new Promise<string>((resolve) => {
      give = resolve;
    });
    const token = vi.fn<() => string | Promise<string>>(() => later).mockReturnValueOnce("Ada");
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { token, transport: WebSocket });
    await client.channel("room:lobby").join();
    const renewed = client.renewToken();
    client.disconnect();
    give("Ada");
    await renewed;
    expect(token).toHaveBeenCalledTimes(2);
    await until(() => endpoint.stats().connections === 0, "the connection is closed");
  });

  it("stays the same if the same user has a new token", async () => {
    const { port, endpoint } = await start({ sockets: { "/socket": withAuth } });
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, {
      transport: WebSocket,
      token: () => "Ada",
    });
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    await client.renewToken();
    expect(await lobby.push("who")).toEqual({ user: "Ada" });
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, token_refreshes_total: 1 });
  });

  it("does not collect listeners while the application has no token", async () => {
    vi.useFakeTimers();
    const consoleError = vi.spyOn(console, "error").mockImplementation(() => {});
    const warning = vi.spyOn(process, "emitWarning");
    const token = () => {
      throw new Error("offline");
    };
    const client = connect("ws://127.0.0.1/socket", { transport: WebSocket, token });
    const renewed = client.renewToken();
    await vi.advanceTimersByTimeAsync(60_000);
    client.disconnect();
    await renewed;
    expect(warning).not.toHaveBeenCalled();
    for (const spy of [consoleError, warning]) spy.mockRestore();
  });

  it("stays the same if the page changes its topic, also of an earlier client", async () => {
    const { port, endpoint } = await start({ sockets: { "/socket": withoutAuth } });
    const open = () => connect<App>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket });
    const [client, later] = [open(), open()];
    ends.push(client.disconnect, later.disconnect);
    const lobby = client.channel("room:lobby");
    await Promise.all([lobby.join(), later.channel("room:lobby").join()]);
    lobby.leave();
    await client.channel("room:next").join();
    expect(endpoint.stats().connects_total).toBe(2);
  });

  it("does not reject what the new user sends while there is no token", async () => {
    const { port } = await start({ sockets: { "/socket": withAuth } });
    const token = vi.fn(() => "Ada");
    const client = connect<App>(`ws://127.0.0.1:${port}/socket`, { transport: WebSocket, token });
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"], shouldAdvanceTime: true });
    const consoleError = vi.spyOn(console, "error").mockImplementation(() => {});
    token.mockImplementation(() => {
      throw new Error("offline");
    });
    const renewed = client.renewToken();
    const ofOmar = lobby.push("who");
    await until(() => client.error !== undefined, "the error");
    consoleError.mockRestore();
    token.mockReturnValue("Omar");
    await vi.advanceTimersByTimeAsync(5_000);
    await renewed;
    expect(await ofOmar).toEqual({ user: "Omar" });
  });

  it("is tried again when the page is shown, if an attempt hangs", async () => {
    const page = new EventTarget();
    vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
    ends.push(() => vi.unstubAllGlobals());
    const { port, endpoint } = await start({ sockets: { "/socket": withoutAuth } });
    let isAsleep = true;
    class Sleepy extends WebSocket {
      override emit(event: string | symbol, ...values: unknown[]): boolean {
        return !isAsleep && super.emit(event, ...values);
      }
    }
    const client = connect<typeof withoutAuth>(`ws://127.0.0.1:${port}/socket`, { transport: Sleepy });
    ends.push(() => client.disconnect());
    await until(() => endpoint.stats().connections === 1, "the connection");
    isAsleep = false;
    vi.useFakeTimers({ toFake: ["Date"], now: Date.now() + 10_000 });
    page.dispatchEvent(new Event("visibilitychange"));
    await until(() => client.status === "open", "the client has connected");
  });

  it("ends while its page is hidden in the history, and for good after `disconnect`", async () => {
    const page = new EventTarget();
    vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
    ends.push(() => vi.unstubAllGlobals());
    const { port, endpoint } = await start({ sockets: { "/socket": withoutAuth } });
    let opened = 0;
    class Counted extends WebSocket {
      constructor(url: string, protocols?: string[]) {
        super(url, protocols);
        opened += 1;
      }
    }
    const client = connect<typeof withoutAuth>(`ws://127.0.0.1:${port}/socket`, { transport: Counted });
    ends.push(() => client.disconnect());
    await client.channel("room:lobby").join();
    page.dispatchEvent(new Event("pagehide"));
    // Browsers say afterwards that the page is hidden.
    vi.stubGlobal("document", { hidden: true });
    page.dispatchEvent(new Event("visibilitychange"));
    await until(() => endpoint.stats().connections === 0, "the connection has ended");
    expect(opened).toBe(1);
    page.dispatchEvent(new Event("pageshow"));
    await until(() => client.status === "open", "the client has connected again");
    client.disconnect();
    for (const type of ["pagehide", "pageshow"]) page.dispatchEvent(new Event(type));
    await new Promise(setImmediate);
    expect(opened).toBe(2);
  });

  it("uses long polling only while WebSockets fail", async () => {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "Date"], shouldAdvanceTime: true });
    const mount = { socket: withoutAuth, longpoll: true };
    const { port, endpoint } = await start({ sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64) });
    let isBlocked = true;
    class Blocked extends WebSocket {
      constructor(url: string, protocols?: string[]) {
        super(isBlocked ? url.replace("/socket/", "/blocked/") : url, protocols);
      }
    }
    const client = connect<typeof withoutAuth>(`ws://127.0.0.1:${port}/socket`, {
      transport: Blocked,
      longPollFallbackMs: 1_000,
    });
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    const transports = () => endpoint.stats();
    await lobby.push("who");
    const polls = transports().connects_total;
    isBlocked = false;
    await vi.advanceTimersByTimeAsync(31_000);
    await until(() => transports().connects_total > polls && lobby.status === "joined", "the WebSocket");
    expect(await lobby.push("who")).toEqual({ user: "" });
    expect(transports().polls_waiting).toBe(0);
  });

  it("tries no WebSocket when a session of long polling ends", async () => {
    const visitors = socket({ connect: () => ({ user: "Ada" }), id: () => "user:Ada" }).channel(
      "room:*",
      room,
    );
    const mount = { socket: visitors, longpoll: true };
    const { port, endpoint } = await start({ sockets: { "/socket": mount }, secretKeyBase: "a".repeat(64) });
    let attempts = 0;
    class Blocked {
      constructor() {
        attempts++;
      }
      close() {}
      send() {}
    }
    const options = { transport: Blocked, longPollFallbackMs: 50 };
    const client = connect<typeof visitors>(`ws://127.0.0.1:${port}/socket`, options);
    ends.push(() => client.disconnect());
    const lobby = client.channel("room:lobby");
    await lobby.join();
    endpoint.disconnect("user:Ada");
    await until(() => endpoint.stats().connects_total > 1 && lobby.status === "joined", "the next session");
    expect(attempts).toBe(1);
  });
});
