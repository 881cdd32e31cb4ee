import type { Channel, Socket } from "phoenix";
import * as phoenix from "phoenix";
import { WebSocket } from "ws";
import { ask } from "../http.js";
import { until } from "../wait.js";

/** A `phoenix` client that has joined `room:lobby`. */
export interface Member {
  readonly socket: Socket;
  readonly channel: Channel;
  /** The node that it is connected to. */
  node: string | undefined;
  /** The node of each join, in order. */
  readonly joins: string[];
  /** The close codes of its connections. */
  readonly closes: number[];
  /** Number of failed connection attempts. */
  refusals: number;
}

/** Clients that are connected through a load balancer. */
export interface FleetClients {
  readonly members: readonly Member[];
  on(node: string): readonly Member[];
  /** Resolves when all clients have joined, on other nodes than these. */
  untilBack(without?: readonly string[]): Promise<void>;
  leave(): Promise<void>;
}

// `ws` has the interface of a browser's WebSocket.
const transport = WebSocket as unknown as phoenix.SocketConnectOption["transport"];

function join(port: number): Member {
  const socket = new phoenix.Socket(`ws://127.0.0.1:${port}/socket`, { transport });
  const channel = socket.channel("room:lobby");
  const member: Member = { socket, channel, node: undefined, joins: [], closes: [], refusals: 0 };
  let isOpen = false;
  socket.onOpen(() => {
    isOpen = true;
  });
  socket.onClose((event) => {
    if (isOpen) member.closes.push(event.code);
    else member.refusals += 1;
    isOpen = false;
    member.node = undefined;
  });
  socket.connect();
  channel.join().receive("ok", ({ node }) => {
    member.node = node;
    member.joins.push(node);
  });
  return member;
}

/** Connects clients, and waits until all have joined. */
export async function connectClients(port: number, count: number): Promise<FleetClients> {
  const members = Array.from({ length: count }, () => join(port));
  const clients: FleetClients = {
    members,
    on: (node) => members.filter((member) => member.node === node),
    untilBack: async (without = []) => {
      const isBack = ({ node }: Member) => node !== undefined && !without.includes(node);
      await until(() => members.every(isBack), "all clients have joined", 40_000);
    },
    leave: async () => {
      for (const { socket } of members) socket.disconnect();
      await until(() => members.every(({ socket }) => !socket.isConnected()), "all clients are disconnected");
    },
  };
  await clients.untilBack();
  return clients;
}

/** Sends requests until `end` is called. It returns the number of responses, and the statuses other than 200. */
export function sendRequests(port: number): { end(): Promise<{ answers: number; bad: number[] }> } {
  const bad: number[] = [];
  let answers = 0;
  let isStopped = false;
  const work = (async () => {
    while (!isStopped) {
      const { status } = await ask(port).catch(() => ({ status: 0 }));
      answers += 1;
      if (status !== 200) bad.push(status);
      await new Promise((resolve) => setTimeout(resolve, 10));
    }
  })();
  return {
    end: async () => {
      isStopped = true;
      await work;
      return { answers, bad };
    },
  };
}
