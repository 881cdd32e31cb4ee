import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import type { IEndpointSlice } from "kubernetes-models/discovery.k8s.io/v1/EndpointSlice";
import { DnsServer } from "../discovery/dns-server.js";
import type { ControlPlane } from "./control-plane.js";

export const serviceDomain = "chat.svc.cluster.local";
export const ingressPort = 80;

const serviceOf = (slice: IEndpointSlice) => slice.metadata?.labels?.["kubernetes.io/service-name"];

/** The API server sends null for a slice without endpoints. */
const readyAddresses = (slice: IEndpointSlice) =>
  (slice.endpoints ?? []).filter(({ conditions }) => conditions?.ready).flatMap(({ addresses }) => addresses);

/**
 * Stands in for the cluster's DNS and the ingress, by the endpoints that the real controller publishes. There is no kube-proxy, so the
 * name of each service has the addresses of its pods, as if it were headless.
 */
export class Services {
  readonly #api: ControlPlane;
  readonly #dns = new DnsServer();
  readonly #ingress = createServer((client) => this.#forward(client));
  #connections = 0;
  /** The pods that get new clients, in turn. */
  backends: readonly { readonly host: string; readonly port: number }[] = [];

  constructor(api: ControlPlane) {
    this.#api = api;
  }

  async open(dnsAddress: string): Promise<void> {
    await this.#dns.open(dnsAddress, 53);
    await once(this.#ingress.listen(ingressPort, "127.0.0.1"), "listening");
  }

  async sync(): Promise<void> {
    const slices = await this.#api.list<IEndpointSlice>(
      "/apis/discovery.k8s.io/v1/namespaces/chat/endpointslices",
    );
    const inUse = slices.filter((slice) => readyAddresses(slice).length > 0);

    this.#dns.replies.clear();
    for (const slice of inUse) this.#publish(slice);

    const front = inUse.find((slice) => serviceOf(slice) === "chat");
    const port = front?.ports?.[0]?.port ?? 0;
    this.backends = front ? readyAddresses(front).map((host) => ({ host, port })) : [];
  }

  async close(): Promise<void> {
    this.#ingress.close();
    await this.#dns.close();
  }

  #publish(slice: IEndpointSlice): void {
    const { replies } = this.#dns;
    const service = `${serviceOf(slice)}.${serviceDomain}`;
    const addresses = readyAddresses(slice);
    const nameOf = (address: string) => `${address.replaceAll(".", "-")}.${service}`;

    replies.set(`A ${service}`, addresses);
    for (const address of addresses) replies.set(`A ${nameOf(address)}`, [address]);

    for (const { name, port } of slice.ports ?? []) {
      const targets = addresses.map((address) => `${port} ${nameOf(address)}`);
      replies.set(`SRV _${name}._tcp.${service}`, targets);
    }
  }

  #forward(client: Socket): void {
    this.#connections += 1;
    const backend = this.backends[this.#connections % this.backends.length];
    if (backend === undefined) {
      client.destroy();
      return;
    }

    const pod = connect(backend);
    client.on("error", () => pod.destroy());
    pod.on("error", () => client.destroy());
    client.pipe(pod).pipe(client);
  }
}
