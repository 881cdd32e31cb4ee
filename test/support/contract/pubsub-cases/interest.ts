import { check, checkSame } from "../contract-case.js";
import type { PubSubCase } from "../pubsub-env.js";

const numbers = (count: number): string[] => Array.from({ length: count }, (_, i) => `${i}`);

/** Cases for subscribe and unsubscribe. */
export const interestCases: readonly PubSubCase[] = [
  {
    name: "delivers every message that is published after subscribe has resolved",
    needs: ["several_nodes"],
    async run({ start, until }) {
      const { a, b, c } = await start("a", "b", "c");
      const total = () => a.deliveries.length + b.deliveries.length + c.deliveries.length;
      let published = 0;
      for (let round = 0; round < 70; round++) {
        for (const [subscriber, publisher] of [[a, b] as const, [b, c] as const, [c, a] as const]) {
          const topic = `room:${published}`;
          await subscriber.subscribe(topic);
          publisher.publish(topic, "first");
          published += 1;
        }
      }
      await until(() => total() >= published, `${published} messages`);
      checkSame(total(), published, "messages delivered");
    },
  },
  {
    name: "subscribes to many topics at once",
    needs: ["several_nodes"],
    async run({ start, until }) {
      const { a, b } = await start("a", "b");
      const topics = numbers(1_000).map((number) => `room:many:${number}`);
      await Promise.all(topics.map((topic) => b.subscribe(topic)));
      for (const topic of topics) a.publish(topic, topic);
      await until(() => b.deliveries.length >= topics.length, "one message for each topic");
      for (const topic of topics) checkSame(b.received(topic), [topic], `received on ${topic}`);
    },
  },
  {
    name: "stops delivering after unsubscribe",
    needs: ["several_nodes"],
    async run({ start, until }) {
      const { a, b } = await start("a", "b");
      await Promise.all([b.subscribe("room:old"), b.subscribe("room:kept")]);
      b.adapter.unsubscribe("room:old");
      // Messages in transit may still arrive. Each is followed by one that must arrive.
      let hasStopped = false;
      for (let i = 0; i < 1_000 && !hasStopped; i++) {
        a.publish("room:old", `${i}`);
        a.publish("room:kept", `${i}`);
        await until(() => b.received("room:kept").includes(`${i}`), "the message on the other topic");
        hasStopped = !b.received("room:old").includes(`${i}`);
      }
      check(hasStopped, "messages are still delivered after unsubscribe");
      const before = b.received("room:old").length;
      for (let i = 0; i < 50; i++) a.publish("room:old", "late");
      a.publish("room:kept", "end");
      await until(() => b.received("room:kept").includes("end"), "the last message on the other topic");
      checkSame(b.received("room:old").length, before, "messages on the old topic");
    },
  },
  {
    name: "delivers again after unsubscribe and subscribe",
    needs: ["several_nodes"],
    async run({ start, until }) {
      const { a, b } = await start("a", "b");
      for (let i = 0; i < 50; i++) {
        await b.subscribe("room:again");
        a.publish("room:again", `${i}`);
        await until(() => b.received("room:again").length > i, `message ${i}`);
        b.adapter.unsubscribe("room:again");
        // Two changes in one turn.
        if (i % 2 === 0) {
          await b.subscribe("room:again");
          b.adapter.unsubscribe("room:again");
        }
      }
      checkSame(b.received("room:again"), numbers(50), "received");
    },
  },
  {
    name: "loses no messages between existing nodes while a node is added",
    needs: ["several_nodes"],
    async run({ start, until, nextTurn }) {
      const { a, b } = await start("a", "b");
      await Promise.all([a.subscribe("room:join"), b.subscribe("room:join")]);
      let isStarted = false;
      const starting = start("c").then((nodes) => {
        isStarted = true;
        return nodes;
      });
      let published = 0;
      while (!isStarted || published < 200) {
        a.publish("room:join", `${published}`);
        published += 1;
        await nextTurn();
      }
      const { c } = await starting;
      await c.subscribe("room:join");
      a.publish("room:join", "from a");
      c.publish("room:join", "from c");
      // Only the messages of one publisher have an order, so "from c" can overtake the last numbers.
      for (const node of [b, c]) {
        await until(
          () => node.received("room:join").includes("from a"),
          `${node.name} receives the last message`,
        );
      }
      for (const node of [a, b]) {
        await until(
          () => node.received("room:join").includes("from c"),
          `${node.name} receives the message of the new node`,
        );
      }
      const received = b.received("room:join").filter((text) => /^\d+$/.test(text));
      checkSame(received, numbers(published), "received by the earlier node");
    },
  },
  {
    name: "resolves subscribe on a single node",
    needs: [],
    async run({ start }) {
      const { a } = await start("a");
      await a.subscribe("room:alone");
      a.adapter.unsubscribe("room:alone");
      a.adapter.unsubscribe("room:never");
      await a.subscribe("room:alone");
    },
  },
];
