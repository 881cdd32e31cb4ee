import { describe, expect, it, onTestFinished } from "vitest";
import { effectScope, reactive, ref } from "vue";
import { useChannel, useConnectionStatus, useEventList, usePresence } from "../../src/vue.js";
import { useLockedRooms } from "../support/clients/locked-rooms.js";
import { until } from "../support/wait.js";

/** Runs composables outside of a component, as Pinia does. */
function inScope<Result>(setup: () => Result) {
  const scope = effectScope();
  onTestFinished(() => scope.stop());
  return { result: scope.run(setup) as Result, stop: () => scope.stop() };
}

// Components are tried in test/browser/frameworks.test.ts.
describe("the Vue composables in an effect scope", () => {
  const open = useLockedRooms();

  it("work inside `reactive`, and leave when the scope ends", async () => {
    const { client, endpoint, say } = await open();
    say("hello");
    const { result: chat, stop } = inScope(() => {
      const room = useChannel(client, "room:a", reactive({ password: "right", since: "-1" }));
      const messages = useEventList(room, "said");
      return reactive({ room, messages, people: usePresence(room), connection: useConnectionStatus(client) });
    });

    await until(() => chat.messages.length === 1 && chat.people.length === 1, "the room is shown");
    expect(chat).toMatchObject({ connection: "open", room: { status: "joined", reply: { name: "Ada" } } });

    stop();
    await until(() => endpoint.stats().channels === 0, "the topic is left");
  });

  it("keep their list while the topic is equal, and push to a new topic at once", async () => {
    const { client, joins, say } = await open();
    const route = ref({ name: "a" });
    const { result } = inScope(() => {
      const room = useChannel(client, () => `room:${route.value.name}`, { password: "right" });
      const messages = useEventList(room, "said");
      return { room, texts: () => messages.value.map(({ text }) => text).join() };
    });
    const { room, texts } = result;
    await until(() => room.status.value === "joined", "the topic is joined");

    say("1");
    await until(() => texts() === "1", "the list has the first message");
    route.value = { name: "a" };
    say("2");
    await until(() => texts() === "1,2", "the list continues");

    route.value = { name: "b" };
    await room.push("say", { text: "3" });
    await until(() => texts() === "3", "the list has only the message of the new topic");
    expect(joins).toEqual(["room:a right", "room:b right"]);
  });

  it("pass the timeout of a push", async () => {
    const { client } = await open();
    const { result: room } = inScope(() => useChannel(client, "room:a", { password: "right" }));

    await expect(room.push("hang", {}, { timeoutMs: 20 })).rejects.toMatchObject({ status: "timeout" });
  });
});
