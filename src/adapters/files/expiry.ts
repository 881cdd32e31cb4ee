import { open } from "node:fs/promises";
import { join } from "node:path";
import type { RoomStoreHost } from "../../rooms/store.js";
import { jumpMsBetween, readClocks } from "../../shared/clock-jump.js";
import { systemClock } from "../../system/clock.js";
import { removeFile, unless } from "./disk.js";

/** A larger change of the machine's clock is a jump. */
const JUMP_MS = 1_000;

const cannotWrite = ["ENOENT", "ENOSPC", "EDQUOT", "EROFS", "EACCES", "EPERM"];

/** Decides which files of the logs have expired. Their times come from the file system, so the current time does too. */
export class Expiry {
  readonly #probe: string;
  readonly #host: RoomStoreHost;
  /** Of the machine's clock, which stamps the files. The host's clock may be a corrected one. */
  #lastReading = readClocks(systemClock);
  /** Monotonic. */
  #jumpedAtMs = Number.NEGATIVE_INFINITY;

  constructor(folder: string, host: RoomStoreHost) {
    this.#probe = join(folder, ".time");
    this.#host = host;
  }

  /** The cutoff: a file that was last written before it has expired. */
  async limitMs(): Promise<number> {
    const { clock, logMs } = this.#host;
    // A full disk needs its old files removed all the more.
    const nowMs = (await unless(cannotWrite, () => this.#timeOfFiles())) ?? Date.now();

    const reading = readClocks(systemClock);
    if (jumpMsBetween(this.#lastReading, reading) > JUMP_MS) this.#jumpedAtMs = clock.monotonic();
    this.#lastReading = reading;

    // The time of a file from before a jump says nothing about its age.
    const hasJumpedLately = clock.monotonic() - this.#jumpedAtMs <= logMs;
    return hasJumpedLately ? Number.NEGATIVE_INFINITY : nowMs - logMs;
  }

  async #timeOfFiles(): Promise<number> {
    const file = await open(this.#probe, "w", 0o600);

    try {
      return (await file.stat()).mtimeMs;
    } finally {
      await file.close();
      await removeFile(this.#probe);
    }
  }
}
