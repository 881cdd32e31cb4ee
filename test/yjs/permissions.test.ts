import { describe, expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client-node.js";
import { channel, socket, type TokenVerifier } from "../../src/index.js";
import { readDocument, withDocument } from "../../src/yjs.js";
import { documentProvider } from "../../src/yjs-client.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { speedUpTime } from "../support/fast-time.js";
import { Relay } from "../support/relay.js";
import { until } from "../support/wait.js";
import { catchWarnings, docWith, saved } from "./site.js";

const start = useEndpoints();

const verifier: TokenVerifier = {
  verify(text) {
    const [role, plan] = text.split(" on ");
    const subject = plan === "grace's account" ? "grace" : "ada";
    const topics = { "doc:*": role === "writer" ? ["join", "push"] : ["join"] };
    return { ok: true, token: { subject, issuedAtS: Date.now() / 1_000, claims: { topics, plan } } };
  },
};

it("an edit that the token does not allow is saved once a new token does, without another edit", async () => {
  speedUpTime(5);
  catchWarnings();
  const notes = withDocument(channel().join(() => ({ canWrite: true })));
  const app = socket({ auth: { verifier, permissions: "topics" } }).channel("doc:*", notes);
  const { endpoint, port } = await start({ sockets: { "/socket": app } });

  let role = "reader";
  const client = connect(`ws://127.0.0.1:${port}/socket`, { token: () => role });
  const provider = documentProvider(client, "doc:1");
  onTestFinished(() => client.disconnect());
  onTestFinished(() => provider.destroy());
  await saved(provider);

  provider.doc.getText().insert(0, "text");
  await expect(provider.whenSaved()).rejects.toMatchObject({ code: "unauthorized" });

  role = "writer";
  await client.renewToken();
  await saved(provider);
  expect((await readDocument(endpoint.room("doc:1")))?.getText().toString()).toBe("text");
});

describe("a deletion that the token has refused", () => {
  /** The server can't compare assigns with a function. */
  const withoutHash = { can: () => true };

  async function refuseDeletion(assigns = {}) {
    speedUpTime(5);
    const warnings = catchWarnings();
    const notes = withDocument(
      channel().join(() => ({ canWrite: true })),
      { load: () => docWith("text") },
    );
    const auth = { verifier, permissions: "topics" };
    const app = socket({ auth, connect: ({ token }) => ({ ...assigns, plan: token.claims.plan }) }).channel(
      "doc:*",
      notes,
    );
    const { endpoint, port } = await start({ sockets: { "/socket": app } });

    const relay = await Relay.start(`127.0.0.1:${port}`);
    const user = { role: "reader" };
    const client = connect(`ws://${relay.address}/socket`, { token: () => user.role });
    onTestFinished(() => client.disconnect());
    const provider = documentProvider(client, "doc:1");
    await saved(provider);

    provider.doc.getText().delete(0, 4);
    await expect(provider.whenSaved()).rejects.toMatchObject({ code: "unauthorized" });

    function openAnew() {
      const next = documentProvider(client, "doc:1");
      onTestFinished(() => next.destroy());
      return next;
    }

    /** A topic's pushes are stored in order, so a deletion that was sent is stored by then. */
    async function textAfterEdit(next: typeof provider) {
      await saved(next);
      next.doc.getText().insert(0, "my ");
      await next.whenSaved();
      return (await readDocument(endpoint.room("doc:1")))?.getText().toString();
    }
    return { endpoint, relay, client, user, provider, warnings, openAnew, textAfterEdit };
  }

  it("is discarded with its provider, which leaves the topic", async () => {
    const { endpoint, client, user, provider, warnings, openAnew, textAfterEdit } = await refuseDeletion();

    provider.destroy();
    expect(warnings).toContainEqual(expect.stringMatching(/may be lost.*unauthorized/));
    await until(() => endpoint.stats().channels === 0, "the topic is left");

    user.role = "writer";
    await client.renewToken();
    expect(await textAfterEdit(openAnew())).toBe("my text");
  });

  it("is stored with what the user types after the permission has returned", async () => {
    const { client, user, provider, warnings, openAnew, textAfterEdit } = await refuseDeletion();
    user.role = "writer";
    await client.renewToken();

    provider.doc.getText().insert(0, "new");
    provider.destroy();
    await provider.whenSaved();

    expect(await textAfterEdit(openAnew())).toBe("my new");
    expect(warnings).not.toContainEqual(expect.stringContaining("may be lost"));
  });

  it("is stored when whenSaved resolves, right after the permission has returned", async () => {
    const { endpoint, client, user, provider } = await refuseDeletion();
    onTestFinished(provider.destroy);
    user.role = "writer";
    await client.renewToken();

    await provider.whenSaved();
    expect((await readDocument(endpoint.room("doc:1")))?.getText().toString()).toBe("");
  });

  it.each(["a renewal", "a reconnect"])(
    "is stored if the provider is destroyed offline, after %s has brought the permission back",
    async (what) => {
      const { relay, client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();
      user.role = "writer";

      if (what === "a renewal") await client.renewToken();
      else {
        relay.cut();
        await new Promise((resolve) => provider.once("synced", resolve));
      }
      relay.silence();
      relay.cut();
      await until(() => !provider.isSynced, "the provider is offline");

      // The client no longer knows who its user is, which must not revive the refusal.
      await client.renewToken();
      provider.doc.getText().insert(0, "new");
      provider.destroy();
      relay.heal();

      await provider.whenSaved();
      expect(await textAfterEdit(openAnew())).toBe("my new");
    },
  );

  it.each(["a renewal", "a reconnect"])(
    "is discarded offline after %s that has changed no permission",
    async (what) => {
      const { relay, client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();

      if (what === "a renewal") await client.renewToken();
      else {
        relay.cut();
        await new Promise((resolve) => provider.once("synced", resolve));
      }
      relay.silence();
      relay.cut();
      await until(() => !provider.isSynced, "the provider is offline");
      provider.destroy();

      // An attempt to connect may already have the reader's token.
      user.role = "writer";
      await client.renewToken();
      relay.heal();
      await expect(provider.whenSaved()).rejects.toMatchObject({ code: "unauthorized" });
      expect(await textAfterEdit(openAnew())).toBe("my text");
    },
  );

  it("is stored if the provider is destroyed while a writer's token needs a new connection", async () => {
    const { client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();
    user.role = "writer on another plan";
    await client.renewToken();

    expect(provider.isSynced).toBe(false);
    provider.destroy();
    await provider.whenSaved();
    expect(await textAfterEdit(openAnew())).toBe("my ");
  });

  it("is stored if a refusal arrives together with the acceptance of a writer's token", async () => {
    const { client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();

    // This sends a retry at once, as a reader.
    provider.doc.getText().insert(0, "new");
    provider.disconnect();
    provider.connect();

    user.role = "writer";
    await client.renewToken();
    await provider.whenSaved();
    provider.destroy();
    expect(await textAfterEdit(openAnew())).toBe("my new");
  });

  it("is discarded if the permission returns while its last try is under way", async () => {
    const { client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();
    provider.doc.getText().insert(0, "newer");
    provider.destroy();

    user.role = "writer";
    await client.renewToken();
    expect(await textAfterEdit(openAnew())).toBe("my text");
  });

  it.each(["sign-in", "expiry"])("is retried without a pause after a renewal for %s", async (cause) => {
    const { client, user, provider } = await refuseDeletion();
    onTestFinished(provider.destroy);
    const clientSocket = Object(client.channel("doc:1")).socket();
    const renewed = new Promise((resolve) => clientSocket.user.listeners.add(resolve));

    user.role = "writer";
    if (cause === "expiry") clientSocket.renewal.expiring();
    else void client.renewToken();
    await renewed;
    await new Promise((resolve) => process.nextTick(resolve));

    expect(clientSocket.hasPendingPushes()).toBe(true);
  });

  it("is stored after any new token if the server can't compare permissions", async () => {
    const { client, user, provider } = await refuseDeletion(withoutHash);
    user.role = "writer";
    await client.renewToken();

    provider.destroy();
    await expect(provider.whenSaved()).resolves.toBeUndefined();
  });

  it("is discarded if a reconnect follows the refusal of its last try", async () => {
    const { client, user, provider, openAnew, textAfterEdit } = await refuseDeletion(withoutHash);
    await client.renewToken();
    provider.destroy();

    user.role = "writer on another plan";
    await client.renewToken();
    expect(await textAfterEdit(openAnew())).toBe("my text");
  });

  it("is discarded once another user is connected, before the provider has rejoined", async () => {
    const { client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();
    const clientUser = Object(client.channel("doc:1")).socket().user;

    user.role = "writer on grace's account";
    await client.renewToken();
    clientUser.listeners.add(() => !clientUser.isHidden && provider.destroy());

    expect(await textAfterEdit(openAnew())).toBe("my text");
  });

  it("is stored after disconnect and connect, if the permission has returned", async () => {
    const { client, user, provider, textAfterEdit } = await refuseDeletion();
    onTestFinished(provider.destroy);

    provider.disconnect();
    user.role = "writer";
    await client.renewToken();
    provider.connect();

    await provider.whenSaved();
    expect(await textAfterEdit(provider)).toBe("my ");
  });

  it.each(["a retry", "a newer edit"])(
    "is discarded if the connection is lost with %s under way",
    async (what) => {
      const { relay, client, user, provider, openAnew, textAfterEdit } = await refuseDeletion();
      const next = openAnew();

      relay.silence();
      const clientSocket = Object(client.channel("doc:1")).socket();
      if (what === "a retry") await until(() => clientSocket.hasPendingPushes(), "the provider retries");
      else provider.doc.getText().insert(0, "newer");
      provider.destroy();

      user.role = "writer";
      relay.heal();
      await expect(provider.whenSaved()).rejects.toMatchObject({ code: "unauthorized" });
      expect(await textAfterEdit(next)).toBe("my text");
    },
  );
});

it("a destroyed provider's edit isn't taken for refused when its room was lost meanwhile", async () => {
  speedUpTime(5);
  const notes = withDocument(channel().join(() => ({ canWrite: true })));
  const options = { sockets: { "/socket": socket().channel("doc:*", notes) } };
  const first = await start(options);
  const relay = await Relay.start(`127.0.0.1:${first.port}`);
  const client = connect(`ws://${relay.address}/socket`);
  onTestFinished(() => client.disconnect());
  const provider = documentProvider(client, "doc:1");
  await saved(provider);

  relay.silence();
  provider.doc.getText().insert(0, "text");
  await until(() => Object(client.channel("doc:1")).socket().hasPendingPushes(), "the edit is under way");
  relay.cut();
  await until(() => !provider.isSynced, "the provider is offline");
  provider.destroy();

  await first.endpoint.stop();
  const { endpoint } = await start(options, first.port);
  relay.heal();

  await provider.whenSaved();
  expect((await readDocument(endpoint.room("doc:1")))?.getText().toString()).toBe("text");
});
