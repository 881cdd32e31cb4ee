import { channel, type PermissionSource, socket } from "simurgh";
import { jwt } from "simurgh/jwt";
import { afterEach, describe, expect, it } from "vitest";
import { useEndpoints } from "../support/channels/endpoints.js";
import { openWire } from "../support/clients/wire-client.js";
import { secret, tokenOf } from "../support/entrances/cluster.js";
import { Visitor } from "../support/entrances/visitor.js";

describe("permissions", () => {
  const startEndpoint = useEndpoints();
  const visitors: Visitor[] = [];
  afterEach(() => {
    for (const { wire } of visitors.splice(0)) wire.close();
  });

  async function start(permissions: PermissionSource) {
    const users = socket({ auth: { verifier: jwt({ secret }), param: "token", permissions } });
    const sockets = {
      "/socket": users.channel(
        "*",
        channel().join(() => {}),
      ),
    };
    const { endpoint, port } = await startEndpoint({ sockets });

    const connect = async (token: string) => {
      const visitor = new Visitor(await openWire(port, `/socket/websocket?vsn=2.0.0&token=${token}`));
      visitors.push(visitor);
      return visitor;
    };
    return { endpoint, connect };
  }

  const mayJoin = async (visitor: Visitor, topic: string) => (await visitor.join(topic)).status === "ok";

  it.each(["a*", "b*b"])("in a claim treat the name %s as text", async (name) => {
    const { connect } = await start("permissions");
    const permissions = { [`user:${name}`]: ["join"], [`files:${name}:*`]: ["join"], "room:*": ["join"] };
    const visitor = await connect(tokenOf(name, { permissions }));

    for (const topic of ["user:ada", "files:ada:1"]) expect(await mayJoin(visitor, topic), topic).toBe(false);
    for (const topic of [`user:${name}`, `files:${name}:1`, "room:1"])
      expect(await mayJoin(visitor, topic), topic).toBe(true);
  });

  it("can be a function of the topic, which permits nothing if it fails", async () => {
    const { connect } = await start((token) => (topic) => {
      if (topic === "throws") throw new Error("a mistake");
      if (topic === "async") return Promise.resolve(["join"]) as never;
      return topic === `team:${token?.claims.team}` ? ["join"] : [];
    });
    const bob = await connect(tokenOf("bob", { team: "a*" }));

    for (const topic of ["team:ada", "throws", "async"]) expect(await mayJoin(bob, topic), topic).toBe(false);
    expect(await mayJoin(bob, "team:a*")).toBe(true);
  });

  it("do not return with an older token", async () => {
    const { endpoint, connect } = await start("permissions");
    const nowS = Math.floor(Date.now() / 1_000);
    const wide = tokenOf("bob", { iat: nowS - 20, permissions: { "*": ["join"] } });
    const narrow = tokenOf("bob", { iat: nowS - 10, permissions: { lobby: ["join"] } });
    const bob = await connect(wide);
    const renew = (token: string) => bob.push("phoenix", "access_token", { access_token: token });

    expect(await renew(narrow)).toMatchObject({ status: "ok" });
    expect(await renew(wide)).toMatchObject({ status: "error", response: { reason: "token older" } });
    expect(await mayJoin(bob, "staff")).toBe(false);

    // Only a revocation keeps the token from a new connection.
    endpoint.revoke({ user: "bob", issuedBefore: new Date((nowS - 10) * 1_000) });
    await expect(connect(wide)).rejects.toThrow("401");
    expect(await mayJoin(await connect(narrow), "lobby")).toBe(true);
  });
});
