import { chmod } from "node:fs/promises";
import { isWindows } from "../../system/windows.js";
import { NamedPipe } from "./named-pipe.js";

/** Where a fleet takes requests from the user who has started it, and from nobody else. */
export interface ControlAddress {
  readonly socketPath: string;
  /** Call it when the fleet listens. */
  publish(): Promise<void>;
  encode(request: string): Buffer;
  /** Throws if the request is not from this user. */
  decode(body: Buffer): string;
}

/** The address of a new fleet. `path` is its `controlPath`. */
export function newAddress(path: string): ControlAddress {
  return isWindows ? NamedPipe.create(path) : unixSocket(path);
}

/** The address of the last fleet with this `controlPath`. It may have died since. Can reject if there was none. */
export async function findAddress(path: string): Promise<ControlAddress> {
  return isWindows ? NamedPipe.find(path) : unixSocket(path);
}

/** The permissions of its folder keep other users away. */
function unixSocket(path: string): ControlAddress {
  return {
    socketPath: path,
    publish: () => chmod(path, 0o600),
    encode: (request) => Buffer.from(request),
    decode: (body) => body.toString(),
  };
}
