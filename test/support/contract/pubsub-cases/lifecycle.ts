import { SimurghError } from "../../../../src/shared/errors.js";
import { check, checkSame } from "../contract-case.js";
import type { PubSubCase } from "../pubsub-env.js";

/** Cases for start, stop, health and membership. */
export const lifecycleCases: readonly PubSubCase[] = [
  {
    name: "can be stopped twice",
    needs: [],
    async run({ start }) {
      const { a } = await start("a");
      await Promise.all([a.adapter.stop(), a.adapter.stop()]);
      await a.adapter.stop();
    },
  },
  {
    name: "ignores calls after stop, or throws a SimurghError",
    needs: [],
    async run({ start }) {
      const { a } = await start("a");
      await a.subscribe("room:stopped");
      await a.adapter.stop();
      for (const call of [
        () => a.publish("room:stopped", "late"),
        () => a.adapter.unsubscribe("room:stopped"),
      ]) {
        try {
          call();
        } catch (error) {
          check(error instanceof SimurghError, `threw ${String(error)}`);
        }
      }
      await a.subscribe("room:stopped");
      checkSame(a.adapter.nodes(), [], "nodes after stop");
    },
  },
  {
    name: "is healthy from start to stop",
    needs: [],
    async run({ start }) {
      const { a } = await start("a");
      check(a.adapter.healthy, "not healthy after start");
      await a.adapter.stop();
      check(!a.adapter.healthy, "healthy after stop");
    },
  },
  {
    name: "returns stats as numbers with names in snake_case",
    needs: [],
    async run({ start, engine }) {
      const { a } = await start("a");
      a.publish("room:counted", "one");
      checkSame(a.adapter.engine, engine.engine, "name of the engine");
      for (const [name, value] of Object.entries(a.adapter.stats())) {
        check(/^[a-z][a-z0-9]*(_[a-z0-9]+)*$/.test(name), `${name} is not in snake_case`);
        check(Number.isFinite(value), `${name} is ${value}`);
      }
    },
  },
  {
    name: "lists the reachable nodes and reports changes",
    needs: ["several_nodes", "membership"],
    async run({ start, until }) {
      const { a, b, c } = await start("a", "b", "c");
      const nodes = [a, b, c];
      for (const node of nodes) {
        const others = nodes.filter((other) => other !== node).map(({ name }) => name);
        checkSame([...node.adapter.nodes()].sort(), others, `nodes of ${node.name}`);
        const up = node.events.filter(({ type }) => type === "node_up");
        checkSame(up.length, others.length, `node_up events of ${node.name}`);
      }
      await c.adapter.stop();
      for (const node of [a, b]) {
        const isReported = () =>
          node.events.some((event) => event.type === "node_down" && event.node === "c");
        await until(isReported, `${node.name} reports the stopped node`);
      }
      checkSame([a.adapter.nodes(), b.adapter.nodes()], [["b"], ["a"]], "nodes after the stop");
    },
  },
  {
    name: "delivers all messages between the other nodes while a node stops",
    needs: ["several_nodes"],
    async run({ start, until, nextTurn }) {
      const { a, b, c } = await start("a", "b", "c");
      await Promise.all([b.subscribe("room:on"), c.subscribe("room:on")]);
      const stopping = c.adapter.stop();
      for (let i = 0; i < 200; i++) {
        a.publish("room:on", `${i}`);
        if (i % 10 === 9) await nextTurn();
      }
      await stopping;
      a.publish("room:on", "end");
      await until(() => b.received("room:on").includes("end"), "the last message");
      const expected = [...Array.from({ length: 200 }, (_, i) => `${i}`), "end"];
      checkSame(b.received("room:on"), expected, "received");
    },
  },
];
