import type { NodeFrame } from "../../../src/history/replicated/frames.js";

/** A fault of the history. The simulator must detect it. */
export interface Spoil {
  /** Returns the frames that are sent instead of `frame`. */
  send(frame: NodeFrame): readonly NodeFrame[];
  /** Returns forged responses of the peer, which arrive before it has received `frame`. */
  forge(frame: NodeFrame): readonly NodeFrame[];
  id(id: string): string;
  readonly tellsMissed: boolean;
  readonly waitsUntilReady: boolean;
  readonly waitsForHandover: boolean;
}

/** A history without faults. */
export const nothing: Spoil = {
  send: (frame) => [frame],
  forge: () => [],
  id: (id) => id,
  tellsMissed: true,
  waitsUntilReady: true,
  waitsForHandover: true,
};
