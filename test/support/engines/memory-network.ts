import type { Address, Link, LinkHandler, Network } from "../../../src/cluster/network.js";

/** One direction of a link. */
interface End {
  handler: LinkHandler | undefined;
  open: boolean;
}

/** An in-memory network. Each write arrives in its own turn, in order. */
export class MemoryNetwork implements Network {
  readonly #listeners = new Map<number, (link: Link) => LinkHandler>();
  #ports = 1;
  #links = 0;
  /** Whether all writes are lost. */
  silent = false;
  /** Writes in both directions of all links since the last call, in order. */
  readonly writes: Uint8Array[] = [];

  async listen(address: Address, onLink: (link: Link) => LinkHandler) {
    const port = address.port === 0 ? this.#ports++ : address.port;
    this.#listeners.set(port, onLink);
    const close = async () => void this.#listeners.delete(port);
    return { address: { host: address.host, port }, close };
  }

  async dial(address: Address, _timeoutMs: number, onLink: (link: Link) => LinkHandler): Promise<void> {
    const accept = this.#listeners.get(address.port);
    if (accept === undefined) throw new Error("refused");
    this.#links += 1;
    const near: End = { handler: undefined, open: true };
    const far: End = { handler: undefined, open: true };
    far.handler = accept(this.#link(far, near, `dialler:${this.#links}`));
    near.handler = onLink(this.#link(near, far, `${address.host}:${address.port}`));
  }

  #link(own: End, other: End, remote: string): Link {
    const closeBoth = () => {
      for (const end of [own, other]) {
        if (!end.open) continue;
        end.open = false;
        setImmediate(() => end.handler?.onClose("end"));
      }
    };
    return {
      remote,
      queuedBytes: 0,
      write: (bytes) => {
        if (!own.open) return true;
        // The writer may reuse the bytes. A slice of a Buffer would share its memory.
        const copy = new Uint8Array(bytes);
        this.writes.push(copy);
        if (!this.silent) setImmediate(() => other.open && other.handler?.onData(copy));
        return true;
      },
      end: () => setImmediate(closeBoth),
      destroy: closeBoth,
    };
  }
}
