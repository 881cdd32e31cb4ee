import { describe, expect, it } from "vitest";
import { channel, socket } from "../../src/index.js";
import { pass, settled } from "../simulator/pages/time.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { type Setup, useSimulatedClient } from "../support/clients/simulated-client.js";
import { lastRelease, loadReleasedProvider } from "../support/releases/releases.js";

const start = useSimulatedClient();

async function open(setup: Setup, { hasRooms = false } = {}) {
  if (hasRooms) start.cluster().storeName = "postgres";
  const server = { org: "acme", runs: [] as unknown[] };
  const shop = channel<object, { org: string; desk?: unknown }>()
    .join((ch, params) => void Object.assign(ch.assigns, { desk: Object(params).desk }))
    .on("order", (ch) => void server.runs.push(ch.assigns.desk ?? ch.assigns.org));
  const base = socket({ auth: { verifier: jsonVerifier }, connect: () => ({ org: server.org }) }).channel(
    "shop",
    shop,
  );
  const app = hasRooms
    ? base.channel(
        "room",
        channel()
          .state(() => ({}))
          .join(),
      )
    : base;

  const started = await start(app, setup);
  const params: { desk?: string } = {};
  const page = started.client.channel("shop");
  await settled(page.join(() => params));
  const order = () =>
    settled(page.push("order")).then(
      () => "ok",
      (error) => error.reason,
    );

  /** Replaces the node while a push waits. */
  let current = started.node;
  async function moveTo(keys: string[], how: "deploy" | "restart" = "deploy") {
    const previous = current;
    if (how === "restart") await settled(previous.endpoint.stop());
    current = await started.startNode(...keys);
    previous.kill();
    started.network.drop(0);
    return order();
  }
  return { ...started, server, params, order, moveTo };
}

describe("an identity lasts", () => {
  it.each([
    ["in three steps", [["a", "b"], ["b", "a"], ["b"]]],
    ["in two steps, as on a broker", [["b", "a"], ["b"]]],
    ["that is rolled back", [["b", "a"], ["a"]]],
  ])("through a change of the secret %s", async (_how, steps) => {
    const { moveTo, warnings } = await open({ keys: ["a"] });
    for (const keys of steps) expect(await moveTo(keys)).toBe("ok");
    expect(warnings).toEqual([]);
  });

  it("through any number of deploys of a cluster without a secret or rooms", async () => {
    const { moveTo, server } = await open({ keys: [] });
    for (let deploy = 0; deploy < 4; deploy++) expect(await moveTo([])).toBe("ok");

    server.org = "globex";
    expect(await moveTo([])).toBe("claims changed");
  });

  it("through a restart without a secret, and one with the first, if the node uses its store", async () => {
    const { moveTo } = await open({ keys: [] }, { hasRooms: true });
    expect(await moveTo([], "restart")).toBe("ok");
    expect(await moveTo(["a"], "restart")).toBe("ok");
  });
});

it("a restart without a secret or a store ends an identity, and the console names secretKeyBase", async () => {
  const { moveTo, warnings } = await open({ keys: [] });
  expect(await moveTo([], "restart")).toBe("claims changed");
  expect(warnings).toEqual([expect.stringContaining("secretKeyBase")]);
});

it("params that change with a claim end a waiting push, also between nodes with different first keys", async () => {
  const { moveTo, session, params } = await open({ keys: ["a", "b"] });
  params.desk = "a new ticket";
  expect(await moveTo(["b", "a"])).toBe("ok");

  [session.claims, params.desk] = [{ desk: "globex" }, "globex"];
  expect(await moveTo(["a", "b"])).toBe("params changed");
});

describe("an open tab of the last release", async () => {
  const { connect } = await loadReleasedProvider(lastRelease);

  it("keeps its push through a reconnect with a claim that the server never reads", async () => {
    const { network, session, order } = await open({ connect });
    network.drop(500);
    session.claims = { ipaddr: 2 };
    expect(await order()).toBe("ok");
  });

  it.each(["user", "organization"])("doesn't pass its push to another %s", async (what) => {
    const { network, session, server, order } = await open({ connect });
    network.drop(500);
    if (what === "user") session.claims = { sub: "bob" };
    else server.org = "globex";

    expect(await order()).not.toBe("ok");
    expect(server.runs).toEqual([]);
  });

  it("joins with the params that come with its new claims", async () => {
    const { client, session, server, params, order } = await open({ connect });
    [session.claims, params.desk] = [{ desk: "globex" }, "globex"];
    await settled(client.renewToken());
    await order();
    await pass(10);
    expect(server.runs).toEqual(["globex"]);
  });
});
