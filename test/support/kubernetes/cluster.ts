import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { runCommand } from "../hosts/command.js";
import { HostNetwork } from "../hosts/host-network.js";
import { root } from "../package/installed-package.js";
import { ControlPlane } from "./control-plane.js";
import { auctionImage, postgresImage, withLastRelease } from "./images.js";
import { Kubelet } from "./kubelet.js";
import { Services, serviceDomain } from "./services.js";

/** The address of this process in the network of the pods. */
const ownAddress = "10.77.0.253";
/** For the whole run, because no address is used twice. */
const podsMax = 30;
const syncPeriodMs = 250;

export interface Cluster {
  readonly api: ControlPlane;
  readonly kubelet: Kubelet;
  readonly services: Services;
  /** A folder for files, which `stop` removes. */
  readonly folder: string;
  stop(): Promise<void>;
}

/** Starts an empty cluster of one machine. Its image `simurgh-chat` is the auction, and `simurgh-old` is that on the last release. */
export async function startCluster(): Promise<Cluster> {
  const network = await openNetwork();

  // In the repository, because the image's links to packages need the same file system.
  mkdirSync(join(root, ".simurgh"), { recursive: true });
  const folder = mkdtempSync(join(root, ".simurgh/kubernetes-"));
  const auction = await auctionImage(join(folder, "auction"));
  const images = {
    "simurgh-chat": auction,
    "simurgh-old": withLastRelease(auction, join(folder, "old")),
    postgres: postgresImage(join(folder, "postgres")),
  };

  const resolvConf = join(folder, "resolv.conf");
  writeFileSync(resolvConf, `search ${serviceDomain}\nnameserver ${ownAddress}\n`);

  const api = new ControlPlane(folder);
  const kubelet = new Kubelet({ api, folder, images, resolvConf }, network);
  const services = new Services(api);
  await api.start(ownAddress);
  await kubelet.register();
  await services.open(ownAddress);

  let isStopped = false;
  const syncUntilStopped = async () => {
    while (!isStopped) await Promise.all([kubelet.sync(), services.sync(), pause(syncPeriodMs)]);
  };
  const syncing = syncUntilStopped();

  const stop = async () => {
    isStopped = true;
    await syncing;
    await kubelet.stop();
    await services.close();
    await api.stop();
    await network.close();
    rmSync(folder, { recursive: true, force: true });
  };
  return { api, kubelet, services, folder, stop };
}

/** Creates the network of the pods, and connects this process to its switch. */
async function openNetwork(): Promise<HostNetwork> {
  const isIsolated = Object.keys(networkInterfaces()).every((name) => name === "lo");
  if (!isIsolated) throw new Error("these tests need a network of their own: run npm run test:kubernetes");

  const network = await HostNetwork.open(podsMax);
  const hub = network.hub.namespace;
  await runCommand("ip", ["link", "add", "pods", "type", "veth", "peer", "name", "machine", "netns", hub]);
  await runCommand("ip", ["-n", hub, "link", "set", "machine", "master", "switch", "up"]);
  await runCommand("ip", ["address", "add", `${ownAddress}/24`, "dev", "pods"]);
  await runCommand("ip", ["link", "set", "pods", "up"]);
  return network;
}
