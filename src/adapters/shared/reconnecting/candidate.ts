import { SimurghError } from "../../../shared/errors.js";
import type { BrokerLink } from "../driver.js";

/** A link that is connected, but not in use yet. It can be lost while it waits. */
export interface Candidate<Link extends BrokerLink> {
  readonly link: Link;
  /** Aborted when the link is lost, with the error as its reason. */
  readonly lost: AbortSignal;
}

/** The error of work that was cancelled, because the engine stops or needs no new link any more. */
export const stoppedError = (): SimurghError => new SimurghError("engine_unreachable", "stopped");

/** Subscribes on a new link. Closes the link and rejects if that fails, the link is lost, or `cancelled` is aborted. */
export async function prepareCandidate<Link extends BrokerLink>(
  { link, lost }: Candidate<Link>,
  prepare: (link: Link) => Promise<void>,
  cancelled: AbortSignal,
): Promise<void> {
  const throwIfEnded = () => {
    if (cancelled.aborted) throw stoppedError();
    lost.throwIfAborted();
  };
  // Closing the link makes `prepare` reject.
  const destroy = () => link.destroy();
  cancelled.addEventListener("abort", destroy);

  try {
    throwIfEnded();
    await prepare(link);
    throwIfEnded();
  } catch (error) {
    link.destroy();
    // These reasons say more than the error of a closed link.
    throwIfEnded();
    throw error;
  } finally {
    cancelled.removeEventListener("abort", destroy);
  }
}
