/** Each operation of `deploy/haproxy/production.cfg` and the guide for proxies, followed by a reload and by the crash of a node. */

import { describe, expect, it } from "vitest";
import { ask as askHaproxy } from "../../../src/cli/balancer/haproxy/runtime-socket.js";
import { type ProxyName, proxies } from "../../support/balancer/proxies.js";
import { type NodeName, type Site, startSite } from "../../support/balancer/proxy-site.js";
import { releaseVariants } from "../../support/rounds.js";
import { requireProxy } from "../../support/servers.js";
import { until } from "../../support/wait.js";

/** The line of a node in each config. Caddy has all nodes in one line. */
const entryOf = (digit: number) =>
  new RegExp(`^ +(server|- url).*(:400${digit}|\\.${digit}:4000).*\\n| 127\\.0\\.0\\.1:400${digit}`, "gm");

const withN3 = (config: string) =>
  config.replaceAll(entryOf(2), (entry) => entry + entry.replaceAll(/2(?!\d)/g, "3"));
const withoutN1 = (config: string) => config.replaceAll(entryOf(1), "");
const withDrainedN1 = (config: string) =>
  config.replaceAll(entryOf(1), (entry) => entry.replace("\n", " weight 0\n"));

/** Sends the runtime commands that match from the comments of `production.cfg`, for each backend. Returns the answers. */
async function command(site: Site, pattern: RegExp): Promise<string> {
  const printed = site.localize(proxies["production.cfg"].config).match(/(?<=^ +# {3})\w.*/gm) ?? [];
  let answers = "";

  for (const backend of ["web", "longpoll", "websocket", "unlinked"]) {
    for (const line of printed.filter((one) => pattern.test(one))) {
      const text = backend === "web" ? line.replace(" on-marked-down shutdown-sessions", "") : line;
      answers += await askHaproxy(site.adminSocket, text.replace("websocket/", `${backend}/`));
    }
  }
  return answers;
}

/** The failures that the manual names for a node that goes away. */
function toleratedBy({ name }: Site): RegExp[] {
  // HAProxy closes what it was retrying when it marks the node as down.
  return name === "production.cfg" ? [/^(websocket|longpoll) .*(socket hang up|ECONNRESET)/] : [];
}

interface Operation {
  readonly name: string;
  readonly proxies: readonly ProxyName[];
  /** The nodes that get clients at the start, and after the reload. */
  readonly before: readonly NodeName[];
  readonly after: readonly NodeName[];
  run(site: Site): Promise<void>;
}

const ofGuide = ["nginx", "caddy", "haproxy", "traefik"] as const;

const operations: readonly Operation[] = [
  {
    name: "restart the nodes one after the other",
    proxies: [...ofGuide, "production.cfg"],
    before: ["n1", "n2"],
    after: ["n1", "n2"],
    async run(site) {
      // A drain also closes the WebSockets that have just opened.
      const tolerated = [...toleratedBy(site), /^websocket .*closed with 1012/];
      const restart = async (...nodes: NodeName[]) => {
        for (const node of nodes) {
          await site.stop(node, "SIGTERM");
          await site.start(node);
        }
      };

      // nginx has no health checks, so it must use a node as soon as the node is ready. The others need time to detect it.
      const rounds: NodeName[][] = site.name === "nginx" ? [["n1", "n2"]] : [["n1"], ["n2"]];
      for (const nodes of rounds)
        await site.expectServing(this.after, { work: restart(...nodes), tolerated });
    },
  },
  {
    name: "add a node to the file",
    proxies: ofGuide,
    before: ["n1", "n2"],
    after: ["n1", "n2", "n3"],
    async run(site) {
      await site.start("n3");
      site.config = withN3(site.config);
    },
  },
  {
    name: "remove a node from the file",
    proxies: ofGuide,
    before: ["n1", "n2", "n3"],
    after: ["n2", "n3"],
    async run(site) {
      site.config = withoutN1(site.config);
    },
  },
  {
    name: "add a node by command and in the file",
    proxies: ["production.cfg"],
    before: ["n1", "n2"],
    after: ["n1", "n2", "n3"],
    async run(site) {
      await site.start("n3");
      await command(site, /3_n3/);
      site.config = withN3(site.config);

      await site.expectServing(this.after);
    },
  },
  {
    name: "drain a node by command and in the file",
    proxies: ["production.cfg"],
    before: ["n1", "n2", "n3"],
    after: ["n2", "n3"],
    async run(site) {
      await command(site, /state drain/);
      site.config = withDrainedN1(site.config);

      await site.expectServing(this.after);
      expect(site.clients.flatMap(({ closes }) => closes)).toEqual([]);
    },
  },
  {
    name: "remove a node by command and in the file",
    proxies: ["production.cfg"],
    before: ["n1", "n2", "n3"],
    after: ["n2", "n3"],
    async run(site) {
      await command(site, /state (drain|maint)/);
      await site.untilClientsOn(this.after);
      expect((await command(site, /^del server/)).match(/.+/g)).toEqual(Array(4).fill("Server deleted."));
      site.config = withoutN1(site.config);

      await site.expectServing(this.after);
    },
  },
  {
    name: "add and drain only by command, which the reload undoes",
    proxies: ["production.cfg"],
    before: ["n1", "n2"],
    after: ["n1", "n2"],
    async run(site) {
      await site.start("n3");
      await command(site, /3_n3|state drain/);

      await site.expectServing(["n2", "n3"]);
    },
  },
];

/** Reloads the proxy. Only Caddy closes the WebSockets. */
async function reload(site: Site, serving: readonly NodeName[]): Promise<void> {
  const countCloses = () => site.clients.map(({ closes }) => closes.length);
  const before = countCloses();
  const expected = site.name === "caddy" ? before.map((count) => count + 1) : before;

  await site.reload();
  if (site.name === "caddy")
    await until(() => `${countCloses()}` === `${expected}`, "Caddy closes all clients");

  await site.expectServing(serving);
  expect(countCloses()).toEqual(expected);
}

describe.each([...releaseVariants(...ofGuide), "production.cfg"] as const)(
  "%s, with a reload and a crash afterwards",
  (name) => {
    const { program, config } = proxies[name];
    const { missing } = requireProxy(program);

    for (const operation of operations.filter((one) => one.proxies.includes(name))) {
      it.skipIf(missing)(operation.name, async () => {
        const { before, after } = operation;
        const site = await startSite(name, before.includes("n3") ? withN3(config) : config, before);
        await site.expectServing(before);
        await site.connectTo(before);

        await operation.run(site);
        await site.untilClientsOn(before);
        await reload(site, after);
        await site.connectTo(after);

        const survivors = after.filter((node) => node !== "n2");
        await site.stop("n2", "SIGKILL");
        await site.expectServing(survivors, { tolerated: toleratedBy(site) });

        // A drained or removed node keeps the WebSockets from before the reload until it is stopped.
        if (!after.includes("n1")) await site.stop("n1", "SIGTERM");
        await site.untilClientsOn(survivors);
      });
    }
  },
);
