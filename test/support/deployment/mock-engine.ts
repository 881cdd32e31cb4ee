/** As much of Docker's API as Compose needs for `up`, `ps` and `rm`. It runs nothing, and only keeps lists. */

import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { onTestFinished } from "vitest";

type Labels = Readonly<Record<string, string>>;

/** A network or a volume. */
interface Resource {
  readonly Id: string;
  readonly Name: string;
  readonly Labels: Labels;
}

interface Container extends Resource {
  readonly Image: string;
  readonly networks: Set<string>;
  state: "created" | "running" | "exited";
}

/** The fields of all requests that have a body. */
interface Body extends Resource {
  readonly Image: string;
  readonly Container: string;
  readonly NetworkingConfig?: { readonly EndpointsConfig?: object };
}

const API_VERSION = "1.47";
const newId = (): string => randomBytes(32).toString("hex");

export class MockEngine {
  /** The requests that were no reads, such as `POST /networks/create`. */
  readonly changes: string[] = [];
  readonly #containers = new Set<Container>();
  readonly #resources = { networks: new Set<Resource>(), volumes: new Set<Resource>() };

  /** Listens at a Unix socket until the test ends. */
  async listen(path: string): Promise<void> {
    const server = createServer(async (request, response) => {
      const answer = await this.#answer(request);
      response.writeHead(answer ? 200 : 404, {
        "content-type": "application/json",
        "api-version": API_VERSION,
      });
      response.end(JSON.stringify(answer ?? { message: `not found: ${request.url}` }));
    });

    onTestFinished(() => void server.close());
    await once(server.listen(path), "listening");
  }

  /** The names of the running containers. */
  running(): string[] {
    return [...this.#containers].flatMap(({ Name, state }) => (state === "running" ? Name : [])).sort();
  }

  /** As after a crash. */
  stop(name: string): void {
    for (const container of this.#containers) if (container.Name === name) container.state = "exited";
  }

  async #answer(request: IncomingMessage): Promise<object | undefined> {
    const { method = "" } = request;
    const { pathname, searchParams: query } = new URL(request.url ?? "", "http://engine");
    const path = pathname.replace(/^\/v[\d.]+/, "");
    const [, kind, id = "", action = ""] = path.split("/");
    const body: Body = JSON.parse((await text(request)) || "{}");
    if (method !== "GET" && method !== "HEAD") this.changes.push(`${method} ${path}`);

    switch (kind) {
      case "_ping":
      case "info":
      case "version":
        return { ApiVersion: API_VERSION, OSType: "linux", Os: "linux", Arch: "amd64" };
      case "images":
        return id === "json" ? [] : { Id: `sha256:${"0".repeat(64)}`, Os: "linux", Architecture: "amd64" };
      case "containers":
        return this.#answerOfContainers(method, id, action, query, body);
      case "networks":
      case "volumes": {
        const resources = this.#resources[kind];
        const listed = [...resources].filter((one) => matches(one, query));
        if (id === "") return kind === "volumes" ? { Volumes: listed } : listed;
        if (id === "create") return add(resources, { ...body, Id: newId() });

        const resource = find(resources, id);
        if (resource === undefined) return undefined;
        if (method === "DELETE") resources.delete(resource);
        if (action === "connect") find(this.#containers, body.Container)?.networks.add(resource.Name);
        if (action === "disconnect") find(this.#containers, body.Container)?.networks.delete(resource.Name);
        return resource;
      }
      default:
        return undefined;
    }
  }

  #answerOfContainers(
    method: string,
    id: string,
    action: string,
    query: URLSearchParams,
    body: Body,
  ): object | undefined {
    if (id === "json")
      return [...this.#containers]
        .filter((one) => matches(one, query) && (query.has("all") || one.state === "running"))
        .map((one) => ({ ...this.#describe(one), Names: [`/${one.Name}`], State: one.state }));

    if (id === "create") {
      const networks = new Set(Object.keys(body.NetworkingConfig?.EndpointsConfig ?? {}));
      const { Id } = add(this.#containers, {
        ...body,
        Id: newId(),
        Name: query.get("name") ?? "",
        networks,
        state: "created",
      });
      return { Id };
    }

    const container = find(this.#containers, id);
    if (container === undefined) return undefined;
    if (method === "DELETE") this.#containers.delete(container);
    if (action === "start") container.state = "running";
    if (action === "stop") container.state = "exited";

    const { Labels, state } = container;
    return {
      ...this.#describe(container),
      Name: `/${container.Name}`,
      Config: { Labels },
      State: { Status: state, Running: state === "running", Health: { Status: "healthy" } },
    };
  }

  #describe({ Id, Image, Labels, networks }: Container): object {
    const endpoints = [...networks].map((name) => [
      name,
      { NetworkID: find(this.#resources.networks, name)?.Id },
    ]);
    return {
      Id,
      Image,
      Labels,
      HostConfig: {},
      NetworkSettings: { Networks: Object.fromEntries(endpoints) },
    };
  }
}

function add<Item>(items: Set<Item>, item: NoInfer<Item>): Item {
  items.add(item);
  return item;
}

function find<Item extends Resource>(items: ReadonlySet<Item>, idOrName: string): Item | undefined {
  return [...items].find(({ Id, Name }) => Id === idOrName || Name === idOrName);
}

function matches({ Name, Labels }: Resource, query: URLSearchParams): boolean {
  const { label = {}, name = {} }: Record<string, object> = JSON.parse(query.get("filters") ?? "{}");
  const labels = Object.entries(Labels).flatMap(([key, value]) => [key, `${key}=${value}`]);

  return (
    Object.keys(label).every((one) => labels.includes(one)) &&
    Object.keys(name).every((one) => Name.includes(one))
  );
}
