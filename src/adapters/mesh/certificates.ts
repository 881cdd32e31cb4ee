import { X509Certificate } from "node:crypto";
import tls from "node:tls";
import type { Logger } from "../../shared/logger.js";

/** The certificates for TLS between the nodes of a mesh. */
export interface MeshTls {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
  /** The authority that signed the certificates of the peers. */
  readonly ca: string | Buffer | readonly (string | Buffer)[];
  /** Whether nodes that dial must also present a certificate. Default: true. */
  readonly mutual?: boolean;
  /** The name that the certificate of a dialled node must have. Default: the dialled host. */
  readonly serverName?: string;
}

/** How long new connections reuse the certificates before the application is asked again. */
const freshMs = 1_000;

const dayMs = 86_400_000;

/** Time between two checks of the expiry. After a report, it is a day. */
const checkMs = 60_000;

/** A certificate is reported when it has less than this, or than a fifth of its lifetime left. */
const leftMsMin = 14 * dayMs;

/** When a certificate expires, and whether it should have been renewed. Undefined if it cannot be read. */
function expiryOf(cert: string | Buffer, nowMs: number) {
  try {
    const { validFrom, validTo } = new X509Certificate(cert);
    const [fromMs, expiresAtMs] = [Date.parse(validFrom), Date.parse(validTo)];
    return { expiresAtMs, isSoon: expiresAtMs - nowMs < Math.min(leftMsMin, (expiresAtMs - fromMs) / 5) };
  } catch {
    return undefined;
  }
}

/** The certificates of this node. A function is called again for new connections, because files are renewed. */
export class Certificates {
  readonly #read: (() => MeshTls) | undefined;
  #current: MeshTls;
  #readAtMs = performance.now();
  #nextCheckMs = 0;
  /** Why the last call failed. */
  fault: string | undefined;

  constructor(given: MeshTls | (() => MeshTls)) {
    this.#read = typeof given === "function" ? given : undefined;
    this.#current = typeof given === "function" ? given() : given;
  }

  /** For the next connection. */
  get current(): MeshTls {
    if (this.#read === undefined || performance.now() - this.#readAtMs < freshMs) return this.#current;

    this.#readAtMs = performance.now();
    try {
      const next = this.#read();
      // Throws if only one of two files is renewed yet.
      tls.createSecureContext(contextOf(next));
      this.#current = next;
      this.fault = undefined;
    } catch (error) {
      this.fault = error instanceof Error ? error.message : String(error);
    }
    return this.#current;
  }

  /** Logs once a day that the certificate expires soon. Call it often. */
  report(nowMs: number, logger: Logger): void {
    if (nowMs < this.#nextCheckMs) return;

    const expiry = expiryOf(this.current.cert, nowMs);
    this.#nextCheckMs = nowMs + (expiry?.isSoon ? dayMs : checkMs);
    if (!expiry?.isSoon) return;

    const isExpired = expiry.expiresAtMs <= nowMs;
    const fields = {
      expires: new Date(expiry.expiresAtMs).toISOString(),
      error: this.fault,
      fix:
        this.#read === undefined
          ? "renew it and restart the node, or set tls to a function that reads the files"
          : "renew it; the node reloads it automatically",
    };
    if (isExpired) logger.error("mesh certificate has expired: new links fail", fields);
    else logger.warn("mesh certificate expires soon", fields);
  }
}

/** The part that Node needs for a connection. */
export function contextOf({ cert, key, ca }: MeshTls): tls.SecureContextOptions {
  // The type is a mutable array, but Node does not write to it.
  return { cert, key, ca: ca as string | Buffer | (string | Buffer)[], minVersion: "TLSv1.3" };
}
