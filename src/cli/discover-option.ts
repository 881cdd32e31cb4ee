import { InvalidArgumentError } from "commander";
import { dns } from "../cluster/discovery/dns.js";
import { gossip } from "../cluster/discovery/gossip.js";
import { kubernetes } from "../cluster/discovery/kubernetes.js";
import type { DiscoveryStrategy } from "../cluster/discovery/strategy.js";
import { SimurghError } from "../shared/errors.js";

/** Reads `NAME[:PORT][@SERVER,…]`. */
function readDns(text: string): DiscoveryStrategy {
  const [target = "", ...servers] = text.split("@");
  const [name = "", port] = target.split(/:(.*)/s);
  return dns({
    name,
    ...(port === undefined ? {} : { port: Number(port) }),
    ...(servers.length === 0 ? {} : { servers: servers.join("@").split(",") }),
  });
}

/** Reads `SERVICE:PORT[@NAMESPACE]`. */
function readKubernetes(text: string): DiscoveryStrategy {
  const [, service = text, port = "", namespace] = /^(.*):([^:@]*)(?:@(.*))?$/s.exec(text) ?? [];
  return kubernetes({
    service,
    port: /^\d+$/.test(port) ? Number(port) : port,
    ...(namespace === undefined ? {} : { namespace }),
  });
}

/** Creates a strategy from the text after the first colon. */
const kinds: Readonly<Record<string, (text: string) => DiscoveryStrategy>> = {
  gossip: (text) => gossip(text === "" ? {} : { port: Number(text) }),
  dns: readDns,
  kubernetes: readKubernetes,
};

export function readDiscover(text: string): DiscoveryStrategy {
  const [kind = "", ...rest] = text.trim().split(":");
  const make = kinds[kind.toLowerCase()];
  if (make === undefined)
    throw new InvalidArgumentError(`It must begin with one of ${Object.keys(kinds).join(", ")}.`);
  return parsed(() => make(rest.join(":")));
}

/** Calls a parser. Reports its errors as those of an option. */
export function parsed<Value>(parse: () => Value): Value {
  try {
    return parse();
  } catch (error) {
    throw new InvalidArgumentError(error instanceof SimurghError ? `${error.message}.` : String(error));
  }
}
