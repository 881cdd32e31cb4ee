import { generateKeyPairSync, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { runCommand } from "../hosts/command.js";
import { type Program, startProgram } from "../program.js";
import { until } from "../wait.js";

/** The default address of `kubectl proxy`, which adds TLS and the token to each request. */
const proxyUrl = "http://127.0.0.1:8001";

/** The real etcd, API server, controller manager and scheduler, on their default ports. */
export class ControlPlane {
  readonly #folder: string;
  readonly #config: string;
  readonly #programs: Program[] = [];

  constructor(folder: string) {
    this.#folder = folder;
    this.#config = `--kubeconfig=${join(folder, "kubeconfig")}`;
  }

  /** `address`: one of this network other than loopback, which the API server demands although it does not listen there. */
  async start(address: string): Promise<void> {
    const { keyFile, tokenFile } = this.#writeCredentials();

    this.#run("etcd", [`--data-dir=${join(this.#folder, "etcd")}`]);
    const server = this.#run("kube-apiserver", [
      "--etcd-servers=http://127.0.0.1:2379",
      "--bind-address=127.0.0.1",
      `--advertise-address=${address}`,
      `--cert-dir=${this.#folder}`,
      `--token-auth-file=${tokenFile}`,
      "--service-cluster-ip-range=10.96.0.0/24",
      "--service-account-issuer=test",
      `--service-account-key-file=${keyFile}`,
      `--service-account-signing-key-file=${keyFile}`,
      // The stand-in for the kubelet sends no heartbeats, so nothing may judge the health of its machine.
      "--disable-admission-plugins=TaintNodesByCondition",
    ]);
    await until(() => this.kubectl("get", "--raw=/readyz"), "the API server is ready", 120_000).catch(
      (cause: unknown) => {
        throw new Error(server.stderr, { cause });
      },
    );

    const common = [this.#config, "--leader-elect=false", "--secure-port=0"];
    this.#run("kube-controller-manager", [...common, "--controllers=*,-node-lifecycle-controller"]);
    this.#run("kube-scheduler", common);
    await this.#run("kubectl", [this.#config, "proxy"]).line("Starting to serve");
  }

  /** Runs `kubectl -n chat …`, and returns its output. A warning of the server, such as one of pod security, is a failure. */
  kubectl(...args: readonly string[]): Promise<string> {
    const cache = `--cache-dir=${join(this.#folder, "cache")}`;
    return runCommand("kubectl", [this.#config, cache, "--warnings-as-errors", "-n", "chat", ...args]);
  }

  async list<T>(path: string): Promise<T[]> {
    const { items } = JSON.parse(await this.request("GET", path));
    return items;
  }

  async request(method: string, path: string, body?: object): Promise<string> {
    const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
    const response = await fetch(proxyUrl + path, {
      method,
      headers: { "content-type": type },
      body: JSON.stringify(body),
    });

    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${text}`);
    return text;
  }

  async stop(): Promise<void> {
    for (const program of this.#programs) program.child.kill("SIGKILL");
    await Promise.all(this.#programs.map(({ ended }) => ended));
  }

  #run(command: string, args: readonly string[]): Program {
    const program = startProgram(command, args);
    this.#programs.push(program);
    return program;
  }

  #writeCredentials() {
    const keyFile = join(this.#folder, "accounts.key");
    const { privateKey } = generateKeyPairSync("rsa", { modulusLength: 2_048 });
    writeFileSync(keyFile, privateKey.export({ type: "pkcs1", format: "pem" }));

    const tokenFile = join(this.#folder, "tokens.csv");
    const token = randomUUID();
    writeFileSync(tokenFile, `${token},admin,admin,system:masters\n`);

    const cluster = { server: "https://127.0.0.1:6443", "certificate-authority": "apiserver.crt" };
    const config = {
      clusters: [{ name: "test", cluster }],
      users: [{ name: "admin", user: { token } }],
      contexts: [{ name: "test", context: { cluster: "test", user: "admin" } }],
      "current-context": "test",
    };
    writeFileSync(join(this.#folder, "kubeconfig"), JSON.stringify(config));

    return { keyFile, tokenFile };
  }
}
