import { join } from "node:path";
import type { Balancer, BalancerServer, ServerState } from "../../../src/cli/balancer/balancer.js";
import { ask } from "../../../src/cli/balancer/haproxy/runtime-socket.js";
import { type ServerStatus, type TestBalancer, withServers } from "./status.js";

interface ServerRow {
  readonly pool: string;
  readonly address: string;
  /** Such as "UP", "DOWN 1/3", "NOLB", "MAINT". */
  readonly status: string;
  readonly sessions: number;
}

/** The statistics of all servers, without frontends and backends. */
const showServers = "show stat -1 4 -1";

/** Parses the response to `show stat`, a CSV table. */
export function parseServerRows(answer: string): ServerRow[] {
  const [head = "", ...lines] = answer.split("\n").filter(Boolean);
  const columns = head.replace("# ", "").split(",");
  return lines.map((line) => {
    const cell = (name: string) => line.split(",")[columns.indexOf(name)] ?? "";
    return {
      pool: cell("pxname"),
      address: cell("addr"),
      status: cell("status"),
      sessions: Number(cell("scur")),
    };
  });
}

/**
 * The state of a server that several pools check independently. The state changes when all pools
 * report the new one, which can be up to a second apart.
 */
function joinedState(
  rows: readonly ServerRow[],
  weight: number,
  before: ServerState | undefined,
): ServerState {
  const own = rows.filter(({ pool }) => pool !== "unlinked");
  const [first = "down", ...others] = own.map((row) => stateOf(row.status, weight));
  if (others.every((state) => state === first)) return first;
  return before ?? "down";
}

function stateOf(status: string, weight: number): ServerState {
  if (status.startsWith("NOLB") || status.startsWith("DRAIN")) return "draining";
  if (status.startsWith("UP")) return weight === 0 ? "draining" : "up";
  return "down";
}

/** Adds the server states that HAProxy reports to a load balancer. Its files are in `folder`. */
export function withHaproxyStatus(balancer: Balancer, folder: string): TestBalancer {
  const servers = new Map<string, BalancerServer>();
  const states = new Map<string, ServerState>();
  const socket = join(folder, "haproxy.sock");
  return {
    ...withServers(balancer, servers),
    status: async () => {
      const rows = parseServerRows(await ask(socket, showServers));
      return [...servers.values()].map(({ name, weight, address }): ServerStatus => {
        const own = rows.filter((row) => row.address === `${address.host}:${address.port}`);
        const connections = own.reduce((sum, row) => sum + row.sessions, 0);
        const state = joinedState(own, weight, states.get(name));
        states.set(name, state);
        return { name, state, connections };
      });
    },
  };
}
