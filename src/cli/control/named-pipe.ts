import { createCipheriv, createDecipheriv, randomBytes, randomUUID } from "node:crypto";
import { readFile, writeFile } from "node:fs/promises";
import { SimurghError } from "../../shared/errors.js";
import { isRunning } from "../support/is-running.js";
import type { ControlAddress } from "./address.js";

const CIPHER = "aes-256-gcm";
const KEY_BYTES = 32;
const IV_BYTES = 12;
const TAG_BYTES = 16;

/**
 * The control socket on Windows. All users share the names of pipes: anybody can list them, and can take the name of a fleet that has
 * died. So requests are encrypted, with a key from a file in the user's profile. Nobody else can write one, or read the variables of a
 * deploy.
 */
export class NamedPipe implements ControlAddress {
  readonly socketPath: string;
  readonly #file: string;
  readonly #key: Buffer;

  private constructor(file: string, socketPath: string, key: Buffer) {
    this.#file = file;
    this.socketPath = socketPath;
    this.#key = key;
  }

  static create(file: string): NamedPipe {
    return new NamedPipe(file, `\\\\.\\pipe\\simurgh-${randomUUID()}`, randomBytes(KEY_BYTES));
  }

  /** Rejects if the fleet has died: whatever answers at its name then is another program. */
  static async find(file: string): Promise<NamedPipe> {
    const { socketPath, key, pid } = JSON.parse(await readFile(file, "utf8"));
    if (!isRunning(pid)) throw new Error(`the process ${pid} has exited`);

    return new NamedPipe(file, socketPath, Buffer.from(key, "base64"));
  }

  publish(): Promise<void> {
    const content = { socketPath: this.socketPath, key: this.#key.toString("base64"), pid: process.pid };
    return writeFile(this.#file, JSON.stringify(content));
  }

  encode(request: string): Buffer {
    const iv = randomBytes(IV_BYTES);
    const cipher = createCipheriv(CIPHER, this.#key, iv);

    return Buffer.concat([iv, cipher.update(request), cipher.final(), cipher.getAuthTag()]);
  }

  decode(body: Buffer): string {
    try {
      const decipher = createDecipheriv(CIPHER, this.#key, body.subarray(0, IV_BYTES), {
        authTagLength: TAG_BYTES,
      });
      decipher.setAuthTag(body.subarray(-TAG_BYTES));

      return Buffer.concat([
        decipher.update(body.subarray(IV_BYTES, -TAG_BYTES)),
        decipher.final(),
      ]).toString();
    } catch (cause) {
      throw new SimurghError("control_failed", "only the user who started this fleet can control it", {
        cause,
      });
    }
  }
}
