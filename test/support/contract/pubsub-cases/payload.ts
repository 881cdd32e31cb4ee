import { SimurghError } from "../../../../src/shared/errors.js";
import { check, checkSame } from "../contract-case.js";
import type { PubSubCase } from "../pubsub-env.js";

/** Pseudo-random bytes, different for each length. */
function pattern(length: number): Uint8Array {
  const bytes = new Uint8Array(length);
  let state = length ^ 0x9e3779b9;
  for (let i = 0; i < length; i++) {
    state = Math.imul(state ^ (state >>> 15), 0x2c1b3c6d) + i;
    bytes[i] = state >>> 24;
  }
  return bytes;
}

function sameBytes(a: Uint8Array | undefined, b: Uint8Array): boolean {
  return a?.length === b.length && a.every((byte, i) => byte === b[i]);
}

const specialTopics = [
  ..."* > a.* a.> a.b a.b.c . .. a..b room:* room:1 $SYS [ab] a? a\\* smörgås 鳥:三十 🐦 %2A UPPER upper".split(
    " ",
  ),
  " ",
  "with space",
  "tab\tand\nnewline",
  `long:${"x".repeat(1_000)}`,
  `long:${"x".repeat(999)}y`,
];

/** Topics that an engine might use as patterns. */
const patterns = specialTopics.filter((topic) => /[*>?[$]/.test(topic));

/** Cases for topics and data. */
export const payloadCases: readonly PubSubCase[] = [
  {
    name: "delivers data of any size and content unchanged",
    needs: ["several_nodes"],
    async run({ start, until, engine }) {
      const { a, b } = await start("a", "b");
      await b.subscribe("room:bytes");
      const json = JSON.stringify({ text: "smörgås 🐦 \u0000 \u2028", list: [1, 2.5, null, true] });
      const sent = [
        new Uint8Array(),
        Uint8Array.of(0),
        Uint8Array.from({ length: 256 }, (_, i) => i),
        new TextEncoder().encode(json),
        ...[2, 125, 126, 1_023, 4_096, 16_384, 65_529, 65_535, 65_536, 65_537, 200_000].map(pattern),
        pattern(Math.min(1_048_576, engine.payloadBytes)),
        Uint8Array.of(1),
      ];
      for (const data of sent) a.adapter.publish("room:bytes", data);
      await until(() => b.deliveries.length >= sent.length, "all messages");
      sent.forEach((data, i) => {
        check(sameBytes(b.deliveries[i]?.data, data), `message ${i} of ${data.length} bytes was changed`);
      });
    },
  },
  {
    name: "does not change data after it was delivered",
    needs: ["several_nodes"],
    async run({ start, until, nextTurn }) {
      const { a, b } = await start("a", "b");
      await b.subscribe("room:keep");
      const count = 2_000;
      for (let i = 0; i < count; i++) {
        a.adapter.publish("room:keep", pattern(i));
        if (i % 100 === 99) await nextTurn();
      }
      await until(() => b.deliveries.length >= count, "all messages");
      for (let i = 0; i < count; i++) {
        check(sameBytes(b.deliveries[i]?.data, pattern(i)), `message ${i} was changed`);
      }
    },
  },
  {
    name: "accepts topics with any characters and never treats them as patterns",
    needs: ["several_nodes"],
    async run({ start, until }) {
      const { a, b, c } = await start("a", "b", "c");
      await Promise.all(specialTopics.map((topic) => b.subscribe(topic)));
      await Promise.all(patterns.map((topic) => c.subscribe(topic)));
      for (const topic of specialTopics) a.publish(topic, topic);
      a.publish("*", "end");
      await until(
        () => b.received("*").includes("end") && c.received("*").includes("end"),
        "the last message",
      );
      for (const topic of specialTopics) {
        const expected = topic === "*" ? [topic, "end"] : [topic];
        checkSame(b.received(topic), expected, `received on ${JSON.stringify(topic)}`);
      }
      const topics = c.deliveries.map(({ topic }) => topic);
      checkSame(topics, [...patterns, "*"], "topics received by the node that subscribed to patterns only");
    },
  },
  {
    name: "throws payload_too_large for a large message and continues",
    needs: ["several_nodes", "payload_limit"],
    async run({ start, until, engine }) {
      const { a, b } = await start("a", "b");
      await b.subscribe("room:large");
      for (const topic of ["room:large", "room:unused"]) {
        let thrown: unknown;
        try {
          a.adapter.publish(topic, new Uint8Array(engine.payloadTooLargeBytes));
        } catch (error) {
          thrown = error;
        }
        check(thrown instanceof SimurghError, `publish on ${topic} threw ${String(thrown)}`);
        checkSame(thrown.code, "payload_too_large", `code of the error on ${topic}`);
      }
      a.publish("room:large", "small");
      await until(() => b.deliveries.length > 0, "the next message");
      checkSame(b.received("room:large"), ["small"], "received");
    },
  },
];
