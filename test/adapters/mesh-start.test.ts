import { describe, expect, it, onTestFinished, vi } from "vitest";
import { PeerLink } from "../../src/adapters/mesh/peer-link.js";
import type { Link, LinkHandler, Network } from "../../src/cluster/network.js";
import { MemoryNetwork } from "../support/engines/memory-network.js";
import { startNode, untilMeshed } from "../support/engines/mesh-node.js";
import { freePort } from "../support/http.js";
import { until } from "../support/wait.js";

const quick = { backoffBaseMs: 5, backoffMaxMs: 50 };

describe("the start of a mesh node", () => {
  it("fails with mesh_bind_failed when the address is in use, and can be repeated", async () => {
    const a = await startNode("a");
    const listen = { port: Number(a.address.split(":")[1]) };
    const message = expect.stringContaining("address already in use");
    await expect(startNode("b", { listen })).rejects.toMatchObject({ code: "mesh_bind_failed", message });
    await a.mesh.stop();
    await startNode("b", { listen });
  });

  it("waits for the links to the configured peers", async () => {
    const a = await startNode("a");
    await a.mesh.subscribe("room:1");
    const b = await startNode("b", { peers: [`127.0.0.1:${await freePort()}`, a.address] });
    b.say("room:1", "hello");
    await until(() => a.texts("room:1").length === 1, "the message arrives");
  });

  it("waits for the link when two nodes dial each other", async () => {
    const network = new MemoryNetwork();
    const start = async (name: string, port: number, peer: string) => {
      const { mesh } = await startNode(name, { network, listen: { port }, peers: [peer] });
      return mesh.nodes();
    };
    const starting = [start("a", 1, "b@127.0.0.1:2"), start("b", 2, "a@127.0.0.1:1")];
    expect(await Promise.all(starting)).toEqual([["b"], ["a"]]);
  });

  it.each(["before", "after"])("does not dial a peer that was disconnected %s the stop", async (when) => {
    const a = await startNode("a");
    const b = await startNode("b", { peers: [`a@${a.address}`] });
    await untilMeshed([a, b]);

    if (when === "before") b.mesh.disconnect("a");
    await b.mesh.stop();
    if (when === "after") b.mesh.disconnect("a");
    await b.restart();

    expect(b.mesh.peers()).toEqual([]);
  });

  it("dials a peer that was added while the node was stopped", async () => {
    const [a, b] = [await startNode("a"), await startNode("b")];
    await b.mesh.stop();

    b.mesh.connect(a.address);
    await b.restart();

    expect(b.mesh.peers()).toHaveLength(1);
    await untilMeshed([a, b]);
  });

  it("can be repeated after a stop", async () => {
    const a = await startNode("a", { timing: quick });
    const b = await startNode("b", { timing: quick, peers: [a.address] });
    await untilMeshed([a, b]);
    await b.mesh.stop();
    await b.restart();
    await untilMeshed([a, b]);
  });
});

describe("a stop", () => {
  it("ends after all links are closed, even if the other node does not answer", async () => {
    const memory = new MemoryNetwork();
    const withoutEnd = (onLink: (link: Link) => LinkHandler) => (link: Link) => onLink({ ...link, end() {} });
    const network: Network = {
      listen: (address, onLink) => memory.listen(address, withoutEnd(onLink)),
      dial: (address, timeoutMs, onLink) => memory.dial(address, timeoutMs, withoutEnd(onLink)),
    };
    const options = { network, timing: { ...quick, stopTimeoutMs: 20 } };
    const a = await startNode("a", { ...options, listen: { port: 1 } });
    const b = await startNode("b", { ...options, listen: { port: 2 }, peers: ["127.0.0.1:1"] });
    await untilMeshed([a, b]);
    memory.silent = true;
    const closes = vi.spyOn(PeerLink.prototype, "onClose");
    onTestFinished(() => closes.mockRestore());
    await a.mesh.stop();
    expect(closes).toHaveBeenCalled();
  });
});

describe("a busy node", () => {
  it("has four times handshakeTimeoutMs to link", async () => {
    const memory = new MemoryNetwork();
    /** Each write arrives late. */
    const network: Network = {
      listen: (...listen) => memory.listen(...listen),
      dial: (address, timeoutMs, onLink) =>
        memory.dial(address, timeoutMs, (link) =>
          onLink({
            ...link,
            write: (bytes) => {
              const copy = new Uint8Array(bytes);
              setTimeout(() => link.write(copy), 200);
              return true;
            },
          }),
        ),
    };
    const timing = { ...quick, handshakeTimeoutMs: 300 };
    const a = await startNode("a", { network, timing, listen: { port: 1 } });
    const b = await startNode("b", { network, timing, listen: { port: 2 }, peers: ["127.0.0.1:1"] });
    await untilMeshed([a, b]);
    expect([a, b].map((node) => node.stat("handshakes_timed_out"))).toEqual([0, 0]);
  });
});
