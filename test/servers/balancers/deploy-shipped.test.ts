import { describe, it, onTestFinished } from "vitest";
import { behindProxy, expectLosslessDeploy, inFleet } from "../../support/balancer/deploys.js";
import { proxies } from "../../support/balancer/proxies.js";
import { hostOf } from "../../support/balancer/proxy-site.js";
import { DnsServer } from "../../support/discovery/dns-server.js";
import { isThorough } from "../../support/rounds.js";
import { requireServer } from "../../support/servers.js";

const withHaproxy = it.skipIf(requireServer("haproxy").missing);

describe("a deploy under load loses no request and no push", () => {
  withHaproxy("behind production.cfg", async () => expectLosslessDeploy(await behindProxy("production.cfg")));

  withHaproxy("behind the haproxy.cfg of docker-compose.yml", async () => {
    const dns = new DnsServer();
    await dns.open();
    onTestFinished(() => dns.close());
    dns.replies.set("A node", ["n1", "n2"].map(hostOf));
    dns.replies.set("AAAA node", []);

    const config = proxies["haproxy.cfg"].config.replace(
      "parse-resolv-conf",
      `nameserver dns ${dns.address}`,
    );
    await expectLosslessDeploy(await behindProxy("haproxy.cfg", config));
  });

  if (isThorough)
    withHaproxy("with simurgh up and HAProxy", async () => expectLosslessDeploy(await inFleet("haproxy")));

  it("with simurgh up and its embedded balancer", async () =>
    expectLosslessDeploy(await inFleet("embedded")));
});
