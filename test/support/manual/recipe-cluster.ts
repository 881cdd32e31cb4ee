import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import net from "node:net";
import { dirname, join, posix } from "node:path";
import { onTestFinished } from "vitest";
import {
  type AppEndpoint,
  type AppHost,
  type LoadedApp,
  setAppHost,
} from "../../../src/endpoint/app-host.js";
import { type MeshAdapter, memoryStore, mesh } from "../../../src/index.js";
import { lineLogger } from "../../../src/system/logger.js";
import { root } from "../package/installed-package.js";
import { until } from "../wait.js";
import { codeBlocks } from "./code-blocks.js";
import { disconnectAll } from "./recipe-client.js";

const secret = "the secret of all nodes of a recipe";

interface RecipeNode {
  readonly endpoint: AppEndpoint;
  readonly pubsub: MeshAdapter;
  readonly port: number;
  /** Its connections through the load balancer. */
  readonly connections: Set<net.Socket>;
}

/**
 * The program of a page in `docs/recipes`, on three nodes behind a load balancer. The nodes run in this process, but each loads the
 * server's module anew, so they share no variables. They get their engine and store as under `simurgh up`.
 */
export class RecipeCluster {
  readonly #folder: string;
  readonly #serverFile: string;
  #store = memoryStore();
  readonly #balancer = net.createServer((client) => this.#forward(client));
  /** The nodes that get new connections, oldest first. */
  readonly #nodes: RecipeNode[] = [];
  #loadedModules = 0;
  #forwardedConnections = 0;

  private constructor(serverFile: string) {
    // Inside the repository, so that the files find its packages.
    mkdirSync(join(root, ".simurgh"), { recursive: true });
    this.#folder = mkdtempSync(join(root, ".simurgh", "recipe-"));
    this.#serverFile = serverFile;
  }

  /** Starts the nodes, and stops them after the test. `replaced` has other texts for files, such as those that would call a paid service. */
  static async start(
    recipe: string,
    serverFile = "server.ts",
    replaced: Readonly<Record<string, string>> = {},
  ): Promise<RecipeCluster> {
    const cluster = new RecipeCluster(serverFile);
    onTestFinished(() => cluster.#stop());

    await once(cluster.#balancer.listen(0, "127.0.0.1"), "listening");
    cluster.#writeFiles({ ...filesOf(posix.join("docs/recipes", `${recipe}.md`)), ...replaced });

    for (let count = 0; count < 3; count++) await cluster.#addNode();
    return cluster;
  }

  /** The address of the load balancer. */
  get url(): string {
    // A TCP server has an address of this type.
    const { port } = this.#balancer.address() as net.AddressInfo;
    return `ws://127.0.0.1:${port}/socket`;
  }

  /** Loads a file of the page anew, as another tab or process would. */
  load<Exports>(file: string): Promise<Exports> {
    return import(/* @vite-ignore */ `${join(this.#folder, file)}?copy=${++this.#loadedModules}`);
  }

  /** How many nodes have connections. */
  get nodesInUse(): number {
    return this.#nodes.filter(({ connections }) => connections.size > 0).length;
  }

  /** Resets the connections of the oldest node, and stops it without a drain. Then starts another one. */
  async failNode(): Promise<void> {
    const node = this.#takeOldest();
    for (const connection of node.connections) connection.resetAndDestroy();
    await node.endpoint.stop();

    await this.#addNode();
  }

  /** Replaces all nodes, one at a time. */
  async deploy(): Promise<void> {
    for (let count = 0; count < 3; count++) {
      await this.#addNode();

      const { endpoint } = this.#takeOldest();
      await endpoint.drain();
      await endpoint.stop();
    }
  }

  /** Stops all nodes, and starts one with an empty store. */
  async loseStore(): Promise<void> {
    await Promise.all(this.#nodes.splice(0).map(({ endpoint }) => endpoint.stop()));
    this.#store = memoryStore();
    await this.#addNode();
  }

  #takeOldest(): RecipeNode {
    const node = this.#nodes.shift();
    if (node === undefined) throw new Error("no node is left");
    return node;
  }

  #writeFiles(files: Readonly<Record<string, string>>): void {
    const { host } = new URL(this.url);
    const client = JSON.stringify(join(root, "test/support/manual/recipe-client.ts"));

    for (const [name, text] of Object.entries(files)) {
      const path = join(this.#folder, name);
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text.replaceAll("localhost:4000", host).replace('"simurgh/client"', client));
    }
  }

  async #addNode(): Promise<void> {
    const peers = this.#nodes.map(({ pubsub }) => `127.0.0.1:${pubsub.address?.port}`);
    const pubsub = mesh({ secret, peers });
    const name = `n${this.#loadedModules}@127.0.0.1`;
    const logger = lineLogger({ level: "error" });
    const host: AppHost = {
      context: { name, pubsub, store: this.#store, secretKeyBase: secret, supervised: true, logger },
    };

    // The module waits in its call of `listen` until `onListening` is called.
    const app = await new Promise<LoadedApp>((resolve, reject) => {
      host.takeOver = resolve;
      setAppHost(host);
      this.load(this.#serverFile).catch(reject);
    });
    host.takeOver = undefined;

    const listening = await app.endpoint.listen({ port: 0, host: "127.0.0.1" });
    app.onListening?.(listening);
    this.#nodes.push({ endpoint: app.endpoint, pubsub, port: listening.port, connections: new Set() });

    const isLinked = ({ pubsub }: RecipeNode) => pubsub.nodes().length === this.#nodes.length - 1;
    await until(() => this.#nodes.every(isLinked), "all nodes are linked");
  }

  #forward(client: net.Socket): void {
    const node = this.#nodes[this.#forwardedConnections++ % this.#nodes.length];
    if (node === undefined) {
      client.destroy();
      return;
    }

    const server = net.connect(node.port, "127.0.0.1");
    node.connections.add(client);
    client.pipe(server).pipe(client);

    server.on("error", () => client.destroy());
    client.on("error", () => server.destroy());
    client.on("close", () => {
      node.connections.delete(client);
      server.destroy();
    });
  }

  async #stop(): Promise<void> {
    disconnectAll();
    this.#balancer.close();
    await Promise.all(this.#nodes.splice(0).map(({ endpoint }) => endpoint.stop()));

    rmSync(this.#folder, { recursive: true });
  }
}

/** The blocks of a page that begin with the name of a file. */
export function filesOf(page: string): Record<string, string> {
  const files: Record<string, string> = {};
  for (const { text } of codeBlocks(page)) {
    const [, name] = /^\/\/ (\S+\.(?:tsx?|mts))\n/.exec(text) ?? [];
    if (name !== undefined) files[name] = text;
  }
  return files;
}
