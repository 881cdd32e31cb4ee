import { randomBytes } from "node:crypto";
import type { Cluster } from "../support/kubernetes/cluster.js";
import { until } from "../support/wait.js";

export const base = "deploy/kubernetes/base";
export const replicas = 3;

/** Like `openssl rand -base64 32`, and always with the characters that would break a URL. */
const newSecret = () => `/+${randomBytes(32).toString("base64")}`;

/** The guide's steps before the manifests are applied. */
export async function createSecrets({ api }: Cluster): Promise<void> {
  await api.kubectl("apply", "-f", `${base}/namespace.yaml`);
  await api.kubectl("create", "secret", "generic", "chat", `--from-literal=SIMURGH_SECRET=${newSecret()}`);
  await api.kubectl("create", "secret", "generic", "chat-store", `--from-literal=password=${newSecret()}`);
}

/** Waits until the Deployment has only its new pods, and the ingress knows them. */
export async function untilRolledOut({ api, services }: Cluster): Promise<void> {
  await api.kubectl("rollout", "status", "deployment/chat", "--timeout=120s");

  const hasSettled = async () => {
    const pods = await api.list("/api/v1/pods?labelSelector=app.kubernetes.io/name=chat");
    return pods.length === replicas && services.backends.length === replicas;
  };
  await until(hasSettled, "the old pods are gone, and the new ones get clients", 60_000);
}

/** Repeats `step` until `work` has ended, and returns the last result. */
export async function during<T>(work: Promise<unknown>, step: () => Promise<T>): Promise<T> {
  let hasEnded = false;
  const ending = work.finally(() => {
    hasEnded = true;
  });
  const repeat = async () => {
    while (!hasEnded) await step();
  };

  await Promise.all([ending, repeat()]);
  return step();
}
