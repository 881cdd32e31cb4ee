import type { IProbe } from "kubernetes-models/v1";
import type { PodContainer } from "./pod-container.js";

/** One probe of a container, with its period and its threshold. A probe that the container does not have passes. */
export class Probe {
  readonly #spec: IProbe | undefined;
  readonly #container: PodContainer;
  readonly #address: string;
  #dueAtMs = 0;
  #failures = 0;
  #result: "unknown" | "passed" | "failed" = "unknown";

  constructor(spec: IProbe | undefined, container: PodContainer, address: string) {
    this.#spec = spec;
    this.#container = container;
    this.#address = address;
  }

  /** Probes if that is due, and returns the current result. */
  async check() {
    if (this.#spec === undefined) return "passed";
    if (performance.now() < this.#dueAtMs) return this.#result;

    const { periodSeconds = 10, failureThreshold = 3 } = this.#spec;
    this.#dueAtMs = performance.now() + periodSeconds * 1_000;
    this.#failures = (await this.#succeeds(this.#spec)) ? 0 : this.#failures + 1;

    if (this.#failures === 0) this.#result = "passed";
    if (this.#failures >= failureThreshold) this.#result = "failed";
    return this.#result;
  }

  async #succeeds({ exec, httpGet, timeoutSeconds = 1 }: IProbe): Promise<boolean> {
    if (exec?.command) {
      const { code } = await this.#container.exec(["timeout", `${timeoutSeconds}`, ...exec.command]);
      return code === 0;
    }
    if (httpGet === undefined) throw new Error("only probes with exec or httpGet are supported");

    const named = this.#container.spec.ports?.find(({ name }) => name === httpGet.port);
    const url = `http://${this.#address}:${named?.containerPort ?? httpGet.port}${httpGet.path}`;
    try {
      const signal = AbortSignal.timeout(timeoutSeconds * 1_000);
      const response = await fetch(url, { signal, headers: { connection: "close" } });
      await response.text();
      return response.ok;
    } catch {
      // No answer is a result of the probe.
      return false;
    }
  }
}
