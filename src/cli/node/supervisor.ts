import type { Socket } from "node:net";
import type { TcpHandle } from "../../system/tcp-handles.js";
import { isOwnMessage, type NodeCommand, type NodeMessage, variables } from "../fleet/messages.js";
import { isUnderDev } from "./import-reports.js";

/** A handle only if the node has said that it takes those. */
export type PassedClient = Socket | TcpHandle;

/** The `simurgh up` that has started this node. */
export interface Supervisor {
  send(message: NodeMessage): void;
  /** `client` comes with the command `simurgh:client`. */
  onCommand(listener: (command: NodeCommand, client: PassedClient | undefined) => void): void;
  onExit(listener: () => void): void;
}

/** Undefined: the node runs on its own. */
export function findSupervisor(): Supervisor | undefined {
  return process.env[variables.supervised] === "1" ? linkToParent() : undefined;
}

/** `simurgh dev` speaks the same protocol, but only to learn that the node has started, and to stop it. */
export function findDev(): Pick<Supervisor, "send" | "onCommand"> | undefined {
  return isUnderDev() ? linkToParent() : undefined;
}

function linkToParent(): Supervisor | undefined {
  if (process.send === undefined) return undefined;

  return {
    send(message) {
      // If the channel is closed, the event "disconnect" follows.
      process.send?.(message, undefined, {}, () => {});
    },

    onCommand(listener) {
      process.on("message", (message, client?: PassedClient) => {
        if (isOwnMessage<NodeCommand>(message)) listener(message, client);
      });
    },

    onExit(listener) {
      // `up` can exit while the modules of this process are loaded.
      if (process.connected) process.once("disconnect", listener);
      else listener();
    },
  };
}
