import { chmodSync, chownSync, mkdirSync, mkdtempSync } from "node:fs";
import { join } from "node:path";
import type { IContainer, IEnvVar, IPod } from "kubernetes-models/v1";
import { type Container, startContainer } from "../deployment/container.js";
import type { Host } from "../hosts/host-network.js";
import type { ControlPlane } from "./control-plane.js";
import type { PodImage } from "./images.js";

/** What all pods share. */
export interface Machine {
  readonly api: ControlPlane;
  /** For the volumes. */
  readonly folder: string;
  readonly resolvConf: string;
  /** By name, without the tag. */
  readonly images: Readonly<Record<string, PodImage>>;
}

export interface PodContainer extends Container {
  readonly spec: IContainer;
  readonly stopSignal: NodeJS.Signals;
}

/** Starts the container of a pod, with the command, the variables, the user and the volumes that the pod names. */
export async function startPodContainer(pod: IPod, host: Host, machine: Machine): Promise<PodContainer> {
  const [spec, ...others] = pod.spec?.containers ?? [];
  if (spec === undefined || others.length > 0) throw new Error("only pods with one container are supported");

  const [imageName = ""] = spec.image?.split(":") ?? [];
  const image = machine.images[imageName];
  if (image === undefined) throw new Error(`no image ${spec.image}`);

  const env: Record<string, string> = {};
  for (const variable of spec.env ?? [])
    env[variable.name] = await readVariable(variable, pod, host, machine.api);
  const expand = (word: string) => word.replace(/\$\((\w+)\)/g, (whole, name: string) => env[name] ?? whole);

  const mounts: Record<string, string> = {
    ...image.mounts,
    "/etc/resolv.conf": machine.resolvConf,
    "/dev/shm": emptyFolder(machine),
  };
  for (const { name, mountPath } of spec.volumeMounts ?? [])
    mounts[mountPath] = await volumeFolder(name, pod, machine);

  const { runAsUser, runAsGroup } = pod.spec?.securityContext ?? {};
  const user = `${runAsUser}:${runAsGroup}`;
  const entrypoint = spec.command?.map(expand) ?? image.entrypoint;
  const container = await startContainer({ ...image, user, entrypoint }, env, spec.args?.map(expand), {
    host,
    mounts,
  });

  return { ...container, spec, stopSignal: image.stopSignal };
}

async function readVariable(
  { name, value = "", valueFrom }: IEnvVar,
  pod: IPod,
  host: Host,
  api: ControlPlane,
): Promise<string> {
  if (valueFrom === undefined) return value;

  const { fieldRef, secretKeyRef } = valueFrom;
  if (fieldRef?.fieldPath === "metadata.name") return pod.metadata?.name ?? "";
  if (fieldRef?.fieldPath === "status.podIP") return host.address;
  if (secretKeyRef === undefined) throw new Error(`the source of ${name} is not supported`);

  const { data } = JSON.parse(
    await api.request("GET", `/api/v1/namespaces/chat/secrets/${secretKeyRef.name}`),
  );
  if (!(secretKeyRef.key in data) && secretKeyRef.optional) return "";
  if (!(secretKeyRef.key in data))
    throw new Error(`the secret ${secretKeyRef.name} has no ${secretKeyRef.key}`);
  return Buffer.from(data[secretKeyRef.key], "base64").toString();
}

function emptyFolder(machine: Machine): string {
  const folder = mkdtempSync(join(machine.folder, "empty-"));
  chmodSync(folder, 0o777);
  return folder;
}

/** The folder of a claim lasts as long as the claim. Only root and `fsGroup` can write to it. */
async function volumeFolder(name: string, pod: IPod, machine: Machine): Promise<string> {
  const volume = pod.spec?.volumes?.find((one) => one.name === name);
  if (volume?.emptyDir) return emptyFolder(machine);
  if (volume?.persistentVolumeClaim === undefined) throw new Error(`the volume ${name} is not supported`);

  const path = `/api/v1/namespaces/chat/persistentvolumeclaims/${volume.persistentVolumeClaim.claimName}`;
  const { metadata } = JSON.parse(await machine.api.request("GET", path));

  const folder = join(machine.folder, `claim-${metadata.uid}`);
  mkdirSync(folder, { recursive: true });
  chownSync(folder, 0, pod.spec?.securityContext?.fsGroup ?? 0);
  chmodSync(folder, 0o2775);
  return folder;
}
