import type { Logger } from "../../shared/logger.js";
import { currentPlatform } from "../../system/platform.js";
import { variables } from "../fleet/messages.js";
import { isLoopback } from "../support/ports.js";
import { isLinked, type NodeOptions } from "./node-options.js";

const RANDOM_KEY = "secretKeyBase is random: other nodes and the next start refuse the tokens of this node";
const SET_SECRET = `set ${variables.secret} to the same value on all nodes, such as the output of: openssl rand -base64 32`;

/** Warns about settings with which a node starts, but its clients would fail. `clientHost`: where it listens for clients. */
export function warnAboutSettings(options: NodeOptions, clientHost: string, logger: Logger): void {
  const platform = currentPlatform();
  const hasBroker = options.engine !== "mesh";
  const isPublic = clientHost !== "localhost" && !isLoopback({ host: clientHost, port: 0 });

  // Platforms set PORT, and connect to it from another machine.
  if (!isPublic && options.host === undefined && (process.env.PORT || platform !== undefined)) {
    const fix = "in a container or on a platform, add --host 0.0.0.0";
    logger.warn("only this machine can connect", { host: clientHost, fix });
  }

  if (!process.env[variables.secret] && (hasBroker || isPublic)) {
    logger.warn(RANDOM_KEY, { fix: SET_SECRET });
  }

  if (platform !== undefined && !hasBroker && !isLinked(options)) {
    const fix = `before you run a second instance, set ${variables.engine}=postgres and DATABASE_URL`;
    logger.warn("this node is not connected to other instances", { platform, fix });
  }

  if (isPublic && options.host === undefined && !hasBroker && isLinked(options))
    logger.warn("only nodes on this machine can connect", {
      fix: "set --host to an address that other nodes can reach",
    });

  if (hasBroker && isLinked(options))
    logger.warn("--discover, --peers and --mesh-port have no effect", {
      engine: options.engine,
      fix: "remove these flags, which only apply to the mesh",
    });

  if (!hasBroker && options.idlePeriod !== undefined)
    logger.warn("--idle-period has no effect", {
      engine: options.engine,
      fix: "remove the flag, which doesn't apply to the mesh",
    });
}

/** For `simurgh up`, whose nodes have the same names on every instance. */
export function warnOnPlatform(logger: Logger): void {
  const platform = currentPlatform();
  if (platform === undefined) return;

  const fix = "before you run a second instance, use simurgh node";
  logger.warn("simurgh up forms no cluster with other instances", { platform, fix });

  if (!process.env[variables.secret]) logger.warn(RANDOM_KEY, { fix: SET_SECRET });
}
