import { local } from "../../../src/adapters/memory/local-engine.js";
import { type MeshAdapter, mesh } from "../../../src/adapters/mesh/mesh.js";
import { formatHostPort } from "../../../src/cluster/node-address.js";
import type { PubSubAdapter } from "../../../src/cluster/pubsub-adapter.js";
import { systemClock } from "../../../src/system/clock.js";
import { silentLogger } from "../../../src/system/logger.js";
import { systemRandom } from "../../../src/system/random.js";
import type { PubSubEngineUnderTest } from "../contract/pubsub-env.js";

export const systemParts = { clock: systemClock, random: systemRandom, logger: silentLogger };

export const testSecret = "a secret for the nodes of tests";

export const localEngine: PubSubEngineUnderTest = {
  ...systemParts,
  engine: "local",
  missing: {
    several_nodes: "the engine of a single node",
    membership: "the engine of a single node",
    payload_limit: "it sends no messages",
  },
  payloadBytes: 1_048_576,
  payloadTooLargeBytes: 0,
  createCluster: async () => ({
    createAdapter: () => local(),
    connect: async () => {},
    dispose: async () => {},
  }),
};

/** The mesh over TCP on loopback. Each pair of nodes dials each other. */
export const meshEngine: PubSubEngineUnderTest = {
  ...systemParts,
  engine: "mesh",
  missing: {},
  payloadBytes: 1_048_576,
  payloadTooLargeBytes: 5 * 1_048_576,
  createCluster: async () => {
    const meshes = new Map<PubSubAdapter, MeshAdapter>();
    const dial = (a: MeshAdapter | undefined, b: MeshAdapter | undefined) => {
      if (b?.address !== undefined) a?.connect(formatHostPort(b.address));
    };
    return {
      createAdapter: () => {
        const adapter = mesh({ secret: testSecret });
        meshes.set(adapter, adapter);
        return adapter;
      },
      connect: async (adapter, earlier) => {
        for (const other of earlier) {
          dial(meshes.get(adapter), meshes.get(other));
          dial(meshes.get(other), meshes.get(adapter));
        }
      },
      dispose: async () => {},
    };
  },
};
