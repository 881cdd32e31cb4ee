import { describe, expect, it } from "vitest";
import { encodeFrame, kinds } from "../../src/adapters/mesh/wire.js";
import { type MeshNode, startNode } from "../support/engines/mesh-node.js";
import { dialLinked, type RawPeer } from "../support/engines/raw-peer.js";
import { until } from "../support/wait.js";

const id = Buffer.from("stream-1");
const data = (text: string) => encodeFrame(kinds.relay, Buffer.concat([id, Buffer.from(text)]));

/** The text of the next relayed frame. Empty: the connection is closed. */
const nextText = async (peer: RawPeer) => (await peer.next(kinds.relay)).subarray(id.length).toString();

async function linkedPeer(node: MeshNode, name: string): Promise<RawPeer> {
  const peer = await dialLinked(node.address, name);
  const { sequence } = JSON.parse((await peer.next(kinds.interest)).toString());
  peer.send(encodeFrame(kinds.interestAck, String(sequence)));
  await until(() => node.mesh.nodes().includes(name), "the link is up");
  return peer;
}

/** A node that passes a connection on from the peer `a` to the peer `b`. */
async function start() {
  const limits = { frameBytesMax: 1_048_576, queueBytesMax: 1_048_576 };
  // The peers of this test send no heartbeats.
  const node = await startNode("between", { limits, timing: { heartbeatTimeoutMs: 60_000 } });
  const a = await linkedPeer(node, "a");
  const b = await linkedPeer(node, "b");

  a.send(encodeFrame(kinds.relayOpen, JSON.stringify({ id: id.toString("hex"), names: ["b"] })));
  await b.next(kinds.relayOpen);
  return { node, a, b };
}

describe("a mesh node between two others", () => {
  it("passes on the end of the connection", async () => {
    const { a, b } = await start();

    a.send(data("last"), data(""));

    expect([await nextText(b), await nextText(b)]).toEqual(["last", ""]);
  });

  it("closes the connection when the link to one side is lost", async () => {
    const { a, b } = await start();

    b.socket.destroy();

    expect(await nextText(a)).toBe("");
  });

  it("ignores frames of a peer that the connection does not belong to", async () => {
    const { node, a, b } = await start();
    const other = await linkedPeer(node, "c");

    other.send(data("from c"), encodeFrame(kinds.heartbeat));
    await until(() => node.stat("heartbeats_in") === 1, "the node has read the frame");
    b.send(data("from b"));

    expect(await nextText(a)).toBe("from b");
  });

  it("closes the connection on both sides if one does not read, and keeps both links", async () => {
    const { node, a, b } = await start();
    const isClosedAt = ({ frames }: RawPeer) =>
      frames.some(({ kind, body }) => kind === kinds.relay && body.length === id.length);

    b.socket.pause();
    const megabyte = Array.from({ length: 16 }, () => data("x".repeat(65_536)));
    await until(() => {
      if (a.socket.writableLength === 0) a.send(...megabyte);
      return isClosedAt(a);
    }, "the sender is told");

    b.socket.resume();
    await until(() => isClosedAt(b), "the receiver is told");
    expect(node.mesh.nodes()).toEqual(["a", "b"]);
  });
});
