import type { IDeployment } from "kubernetes-models/apps/v1/Deployment";
import type { IStatefulSet } from "kubernetes-models/apps/v1/StatefulSet";
import type { IContainer, IService } from "kubernetes-models/v1";
import { describe, expect, it } from "vitest";
import { compose, manifest } from "../support/deployment/files.js";
import { isAllowed, type Party } from "../support/deployment/network-policy.js";
import { readText } from "./repository.js";

const nodePod = manifest<IDeployment>("Deployment", "chat", "base/deployment.yaml").spec?.template;
const storeSet = manifest<IStatefulSet>("StatefulSet", "chat-store", "base/store.yaml").spec;
const [nodeContainer] = nodePod?.spec?.containers ?? [];
const [storeContainer] = storeSet?.template.spec?.containers ?? [];

const variable = (container: IContainer | undefined, name: string) =>
  container?.env?.find((one) => one.name === name);

describe("the image", () => {
  it.each(["chat", "auction"])("keeps the driver of the store for examples/%s", (name) => {
    expect(JSON.parse(readText(`examples/${name}/package.json`)).dependencies).toHaveProperty("pg");
  });
});

describe("the store in docker-compose.yml", () => {
  const { node, store } = compose.services;

  it("is the one that the nodes use, and has no published port", () => {
    const user = store?.environment?.POSTGRES_USER;
    expect(node?.environment).toMatchObject({
      SIMURGH_STORE: "postgres",
      DATABASE_URL: `postgresql://${user}@store:5432/${user}`,
      PGPASSWORD: store?.environment?.POSTGRES_PASSWORD,
    });
    expect(store?.networks).toEqual(node?.networks);
    expect(store?.ports).toBeUndefined();
  });

  it("has no default password", () => {
    expect(store?.environment?.POSTGRES_PASSWORD).toMatch(/^\$\{POSTGRES_PASSWORD:\?/);
  });

  it("has the image of the manifests, with its data in a named volume", () => {
    expect(store).toMatchObject({
      image: storeContainer?.image,
      volumes: ["store:/var/lib/postgresql/data"],
    });
  });
});

describe("the store on Kubernetes", () => {
  it("is the one that the nodes use", () => {
    const { spec } = manifest<IService>("Service", "chat-store", "base/store.yaml");
    const user = variable(storeContainer, "POSTGRES_USER")?.value;
    const url = `postgresql://${user}@chat-store:${spec?.ports?.[0]?.port}/${user}`;

    expect(spec?.selector).toEqual(storeSet?.template.metadata?.labels);
    expect(variable(nodeContainer, "SIMURGH_STORE")?.value).toBe("postgres");
    expect(variable(nodeContainer, "DATABASE_URL")?.value).toBe(url);
  });

  it("takes its password from a secret", () => {
    const source = { secretKeyRef: { name: "chat-store", key: "password" } };
    expect(variable(storeContainer, "POSTGRES_PASSWORD")?.valueFrom).toEqual(source);
    expect(variable(nodeContainer, "PGPASSWORD")?.valueFrom).toEqual(source);
  });

  it("has its data in a claimed volume", () => {
    const [claim] = storeSet?.volumeClaimTemplates ?? [];
    const mount = storeContainer?.volumeMounts?.find(({ name }) => name === claim?.metadata?.name);
    expect(variable(storeContainer, "PGDATA")?.value).toBe(`${mount?.mountPath}/pgdata`);
  });
});

describe("the network policies", () => {
  const nodeLabels = nodePod?.metadata?.labels ?? {};
  const parties = {
    node: { namespace: "chat", labels: nodeLabels, ports: nodeContainer?.ports ?? [] },
    store: {
      namespace: "chat",
      labels: storeSet?.template.metadata?.labels ?? {},
      ports: storeContainer?.ports ?? [],
    },
    dns: {
      namespace: "kube-system",
      labels: { "k8s-app": "kube-dns" },
      ports: [{ containerPort: 53, protocol: "UDP" }],
    },
    ingress: { namespace: "haproxy-controller", labels: {}, ports: [] },
    prometheus: { namespace: "monitoring", labels: {}, ports: [] },
    neighbor: { namespace: "chat", labels: {}, ports: [{ containerPort: 5432 }] },
    "node of staging": { namespace: "staging", labels: nodeLabels, ports: nodeContainer?.ports ?? [] },
  } satisfies Record<string, Party>;

  const all: [string, Party][] = Object.entries(parties);

  const reachableFrom = (from: Party) =>
    all.flatMap(([name, to]) =>
      to.ports.filter((port) => isAllowed(from, to, port)).map((port) => `${name}:${port.containerPort}`),
    );

  const whoReaches = (target: string) =>
    all.filter(([, from]) => reachableFrom(from).includes(target)).map(([name]) => name);

  it("let a node reach only other nodes, the store and DNS", () => {
    expect(reachableFrom(parties.node)).toEqual(["node:4001", "node:7000", "store:5432", "dns:53"]);
  });

  it("let the store reach nothing", () => {
    expect(reachableFrom(parties.store)).toEqual([]);
  });

  it.each([
    ["store:5432", ["node"]],
    ["node:4000", ["ingress"]],
    ["node:4001", ["node", "prometheus"]],
    ["node:7000", ["node"]],
  ])("open %s only to %j", (target, names) => {
    expect(whoReaches(target)).toEqual(names);
  });
});
