import { createHmac, randomBytes, timingSafeEqual } from "node:crypto";
import type { LineLink } from "./line-link.js";
import { linkVersion } from "./messages.js";

/** Time limit for the authentication of the peer. */
const proofMsMax = 10_000;

interface Proof {
  readonly version?: unknown;
  readonly nonce?: unknown;
  readonly proof?: unknown;
}

function prove(secret: string, side: string, nonce: string): string {
  return createHmac("sha256", secret).update(`phoenix-load ${side} ${nonce}`).digest("hex");
}

function isProof(given: unknown, wanted: string): boolean {
  const [a, b] = [Buffer.from(String(given)), Buffer.from(wanted)];
  return a.length === b.length && timingSafeEqual(a, b);
}

/**
 * Authenticates both peers with an HMAC of random text, so that the secret is not sent. Returns the reason if the peer
 * fails.
 */
export function proveEachOther(
  link: LineLink,
  secret: string,
  side: "coordinator" | "worker",
): Promise<string | undefined> {
  const other = side === "worker" ? "coordinator" : "worker";
  const nonce = randomBytes(16).toString("hex");
  return new Promise((resolve) => {
    let answered = false;
    const end = (fault?: string) => {
      clearTimeout(timer);
      if (fault !== undefined) link.end(fault);
      else link.trust();
      resolve(fault);
    };
    const timer = setTimeout(() => end("the peer did not authenticate in time"), proofMsMax);
    link.listen((message) => {
      // Each field is checked before it is used.
      const { version, nonce: theirs, proof } = (message ?? {}) as Proof;
      if (!answered) {
        if (version !== linkVersion) {
          const fix = "use the same release of phoenix-load on all machines";
          return end(`the peer uses version ${String(version)}, expected ${linkVersion}: ${fix}`);
        }
        answered = true;
        link.send({ proof: prove(secret, side, String(theirs)) });
        return;
      }
      end(isProof(proof, prove(secret, other, nonce)) ? undefined : "the peer has a different secret");
    }, end);
    link.send({ version: linkVersion, nonce });
  });
}
