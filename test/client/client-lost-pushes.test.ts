import { describe, expect, it } from "vitest";
import { effectScope, ref, watchEffect } from "vue";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { pause } from "../../src/client/react/pauses.js";
import { channel, error, socket } from "../../src/index.js";
import { useChannel } from "../../src/vue.js";
import { pass, settled } from "../simulator/pages/time.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { mountSvelte } from "../support/browser/svelte-page.js";
import { useSimulatedClient } from "../support/clients/simulated-client.js";

const start = useSimulatedClient();

async function open() {
  const said: string[] = [];
  const server = { isLocked: false };
  const chat = channel<{ said: object; waved: object; mentioned: object }, { key?: string | undefined }>()
    .history("said")
    .join(z.object({ key: z.string().optional() }), (ch, { key }) => {
      ch.assigns.key = key;
      return server.isLocked ? error({ reason: "locked" }) : {};
    })
    .on("say", z.object({ text: z.string().max(5) }), (ch, { text }) => {
      said.push(`${ch.topic} ${ch.assigns.key} ${text}`);
      ch.broadcast("said", {});
    })
    .on("wave", (ch) => {
      ch.broadcast("waved", {});
      ch.broadcast("mentioned", {}, "plain");
      ch.broadcast("mentioned", {}, "inbox");
    });
  const app = socket({ auth: { verifier: jsonVerifier }, connect: () => ({}) })
    .channel("chat:*", chat)
    .channel(
      "game",
      channel()
        .state(() => ({}))
        .join()
        .action("move", () => void said.push("move"))
        .action("resign", (room) => room.after(1_500, "end"))
        .timer("end", (room) => room.end()),
    )
    .channel("inbox", channel<{ mentioned: object }>().history("mentioned").join());

  return { ...(await start(app)), said, server };
}

describe("a push of a component that unmounts during a reconnect", () => {
  async function pushAndUnmount() {
    const opened = await open();
    const heard: unknown[] = [];
    const params = { key: "a" };
    const chat = bindChannel(opened.client, "chat:1", () => params);
    const unmount = chat.on("said", (payload) => heard.push(payload));
    await pass(500);

    opened.network.drop(2_000);
    void chat.push("say", { text: "hi" });
    unmount();
    await pass(1_500);
    return { ...opened, heard, params };
  }

  it("arrives, and then the topic is left", async () => {
    const { node, said, heard, pushWarnings } = await pushAndUnmount();
    await pass(10_000);

    expect([said, heard, pushWarnings()]).toEqual([["chat:1 a hi"], [], []]);
    expect(node.endpoint.stats().channels).toBe(0);
  });

  it("arrives if the component comes back, and the topic stays joined", async () => {
    const { client, said } = await pushAndUnmount();
    const again = bindChannel(client, "chat:1", { key: "a" });
    again.subscribe(() => {});
    await pass(10_000);

    expect([said, again.get().status]).toEqual([["chat:1 a hi"], "joined"]);
  });

  it.each<[string, (opened: Awaited<ReturnType<typeof pushAndUnmount>>) => unknown]>([
    ["other params", ({ client }) => bindChannel(client, "chat:1", { key: "b" }).subscribe(() => {})],
    ["a change of its own params", ({ params }) => Object.assign(params, { key: "b" })],
    ["a refused join", ({ server }) => Object.assign(server, { isLocked: true })],
    ["the pause of useClient", ({ client }) => pause(Object(client.channel("inbox")).socket())],
    ["disconnect()", ({ client }) => client.disconnect()],
    [
      "a sign-out",
      ({ client, session }) => {
        session.claims = null;
        return client.renewToken();
      },
    ],
  ])("ends with a warning after %s", async (_what, end) => {
    const opened = await pushAndUnmount();
    end(opened);
    await pass(10_000);

    expect([opened.said, opened.pushWarnings()]).toEqual([[], [expect.stringContaining("push say")]]);
  });

  it.each([false, true])(
    "keeps the params of its topic if the component changes both, with renewToken(): %s",
    async (renews) => {
      const { client, network, said } = await open();
      const id = ref(1);
      const chat = effectScope().run(() =>
        useChannel(
          client,
          () => `chat:${id.value}`,
          () => ({ key: `key${id.value}` }),
        ),
      );
      await pass(500);

      network.drop(2_000);
      void chat?.push("say", { text: "hi" });
      id.value = 2;
      if (renews) await client.renewToken();
      await pass(10_000);
      expect(said).toEqual(["chat:1 key1 hi"]);
    },
  );
});

it.each([false, true])(
  "the next user doesn't join with an unmounted component's params, offline: %s",
  async (isOffline) => {
    const { client, network, session, said } = await open();
    let key = "ada";
    const chat = bindChannel(client, "chat:1", () => ({ key }));
    const unmount = chat.subscribe(() => {});
    await pass(500);

    if (isOffline) {
      network.drop(0);
      void chat.push("say", { text: "lost" });
    }
    unmount();
    key = "omar";
    session.claims = { sub: "omar" };
    void client.renewToken();
    await pass(600);

    chat.subscribe(() => {});
    await settled(chat.push("say", { text: "hi" }));
    expect(said).toEqual(["chat:1 omar hi"]);
  },
);

it("a handle that joins during renewToken() gets stored events only once its user is confirmed", async () => {
  const { client, node } = await open();
  await settled(client.channel("chat:1").join());
  await pass(500);

  const heard: string[] = [];
  void client.renewToken();
  const chat = client.channel("chat:1");
  chat.on("said", () => heard.push(chat.status));
  void chat.join();
  node.core.broadcast("chat:1", "said", {});

  await pass(1_000);
  expect(heard).toEqual(["joined"]);
});

it("a component that returns to its topic joins with its current params", async () => {
  const { client, network, said } = await open();
  const [topic, key] = [ref<string | null>("chat:1"), ref("old")];
  const chat = effectScope().run(() => useChannel(client, topic, () => ({ key: key.value })));
  await pass(500);

  network.drop(0);
  topic.value = null;
  key.value = "new";
  await pass(900);
  topic.value = "chat:1";
  await pass(500);

  void chat?.push("say", { text: "hi" });
  await pass(500);
  expect(said).toEqual(["chat:1 new hi"]);
});

it.each([
  ["a", ["chat:1 a hi"], undefined],
  ["b", [], "params changed"],
])(
  "a channel's push keeps the params of a component that has moved on, if the next has %s",
  async (key, run, reason) => {
    const { client, network, said } = await open();
    const topic = ref("chat:1");
    effectScope().run(() => useChannel(client, topic, { key: "a" }));
    const stays = client.channel("chat:1");
    await settled(stays.join());

    network.drop(0);
    topic.value = "chat:2";
    await pass(5_000);

    network.drop(500);
    const pushed = stays.push("say", { text: "hi" }).catch((error) => error.reason);
    bindChannel(client, "chat:1", { key }).subscribe(() => {});
    expect([await settled(pushed), said]).toEqual([reason, run]);
  },
);

describe("a component that opens another chat", () => {
  async function openWindow() {
    const opened = await open();
    const id = ref(1);
    const params = () => ({ key: `${opened.session.claims?.sub ?? "ada"}${id.value}` });
    const chat = effectScope().run(() => useChannel(opened.client, () => `chat:${id.value}`, params));
    await pass(15_000);

    function sendAndMoveOn(): void {
      void chat?.push("say", { text: "hi" });
      id.value = 2;
    }
    return { ...opened, sendAndMoveOn };
  }

  it.each([0, 2_000])(
    "delivers its push after %i ms offline, although the user has changed earlier",
    async (ms) => {
      const { network, session, said, sendAndMoveOn } = await openWindow();
      session.claims = { sub: "omar" };
      network.drop(0);
      await pass(15_000);

      network.drop(ms);
      sendAndMoveOn();
      await pass(10_000);
      expect(said).toEqual(["chat:1 omar1 hi"]);
    },
  );

  it("doesn't lend the previous user's params to the next user's push", async () => {
    const { client, network, session, said, sendAndMoveOn, pushWarnings } = await openWindow();
    network.drop(2_000);
    session.claims = { sub: "omar" };
    await client.renewToken();

    sendAndMoveOn();
    await pass(10_000);
    expect([said, pushWarnings()]).toEqual([[], [expect.stringContaining("push say")]]);
  });

  it("delivers its push although a child with the same params unmounts", async () => {
    const { client, network, said, sendAndMoveOn } = await openWindow();
    const unmountChild = bindChannel(client, "chat:1", { key: "ada1" }).subscribe(() => {});

    network.drop(0);
    sendAndMoveOn();
    unmountChild();
    await pass(10_000);
    expect(said).toEqual(["chat:1 ada1 hi"]);
  });

  it("delivers its push with the params that it was made with", async () => {
    const { client, session, said } = await open();
    const topic = ref("chat:1");
    const params = () => ({ key: `${session.claims?.org ?? "a"} of ${topic.value}` });
    const chat = effectScope().run(() => useChannel(client, topic, params));
    await pass(500);

    session.claims = { org: "b" };
    void client.renewToken();
    void chat?.push("say", { text: "hi" });
    topic.value = "chat:2";
    await pass(10_000);
    expect(said).toEqual(["chat:1 b of chat:1 hi"]);
  });

  it.each([
    [false, ["chat:1 a one", "chat:1 a two"]],
    [true, ["chat:1 b two"]],
  ])("never runs a push with the params of a later one, with renewToken(): %s", async (renews, expected) => {
    const { client, network, said } = await open();
    const [topic, key] = [ref("chat:1"), ref("a")];
    const chat = effectScope().run(() => useChannel(client, topic, () => ({ key: key.value })));
    await pass(500);

    network.drop(2_000);
    await pass(100);
    void chat?.push("say", { text: "one" });
    key.value = "b";
    if (renews) await client.renewToken();
    void chat?.push("say", { text: "two" });

    topic.value = "chat:2";
    await pass(10_000);
    expect(said).toEqual(expected);
  });

  it("leaves the topic to the params of a component that stays", async () => {
    const { client, network, said, sendAndMoveOn } = await openWindow();
    bindChannel(client, "chat:1", { key: "ada1" }).subscribe(() => {});

    network.drop(2_000);
    sendAndMoveOn();
    await pass(10_000);
    expect(said).toEqual(["chat:1 ada1 hi"]);
  });
});

it("an unmounted component's push ends with a warning if its room has ended", async () => {
  const { client, network, said, pushWarnings } = await open();
  const game = bindChannel(client, "game");
  const unmount = game.subscribe(() => {});
  await settled(game.push("resign"));

  network.drop(3_000);
  void game.push("move");
  unmount();
  await pass(15_000);
  expect([said, pushWarnings()]).toEqual([[], [expect.stringContaining("push move: room ended")]]);
});

it("leave() ends a waiting push with a warning", async () => {
  const { client, network, said, pushWarnings } = await open();
  const chat = client.channel("chat:1");
  await settled(chat.join());

  network.drop(2_000);
  void chat.push("say", { text: "hi" });
  chat.leave();
  await pass(10_000);
  expect([said, pushWarnings()]).toEqual([[], [expect.stringContaining("push say")]]);
});

describe("a failed push", () => {
  const tooLong = { text: "too long" };

  it("is logged once in ten seconds if nobody handles it", async () => {
    const { client, pushWarnings } = await open();
    const chat = client.channel("chat:1");
    await settled(chat.join());

    for (let count = 0; count < 20; count++) void chat.push("say", tooLong);
    await pass(11_000);
    expect(pushWarnings()).toEqual([expect.stringContaining("push say: invalid payload")]);

    for (let count = 0; count < 20; count++) void chat.push(`event ${count}`);
    await pass(1_000);
    expect(pushWarnings()).toHaveLength(11);
  });

  it("is logged if it has no topic", async () => {
    const { client, pushWarnings } = await open();
    void bindChannel(client, null as string | null).push("say");
    await pass(10);
    expect(pushWarnings()).toEqual([expect.stringContaining("push say: no topic")]);
  });

  it("is not logged if it is awaited, caught or aborted", async () => {
    const { client, pushWarnings } = await open();
    const chat = client.channel("chat:1");
    await settled(chat.join());
    const say = async () => await chat.push("say", tooLong);

    void chat.push("say", tooLong, { signal: AbortSignal.abort() });
    await settled(
      Promise.allSettled([say(), chat.push("say", tooLong), chat.push("say", tooLong).catch(String)]),
    );
    chat.leave();
    await expect(say()).rejects.toMatchObject({ status: "closed" });

    await pass(10);
    expect(pushWarnings()).toEqual([]);
  });
});

it("a push that has waited through a long outage is no retry, so all its broadcasts arrive", async () => {
  const { node, client, network } = await open();
  const [chat, inbox] = [client.channel("chat:1"), client.channel("inbox")];
  const heard: string[] = [];
  chat.on("waved", () => heard.push("waved"));
  inbox.on("mentioned", () => heard.push("mentioned"));
  await settled(Promise.all([chat.join(), inbox.join()]));
  await pass(500);

  for (let round = 0; round < 2; round++) {
    network.drop(11_000);
    await settled(chat.push("wave"));
    await pass(500);
  }

  expect(heard).toEqual(["waved", "mentioned", "waved", "mentioned"]);
  expect(node.core.metrics.routes.get("chat:*")?.droppedBroadcasts).toBe(0);
});

describe("an effect that pushes during a sign-in doesn't push again when the params change", () => {
  it.each([useChannel, bindChannel])("in Vue, with %o", async (bind) => {
    const { client, said } = await open();
    const [key, text] = [ref("a"), ref("one")];
    const chat = effectScope().run(() => bind(client, "chat:1", () => ({ key: key.value })));
    if (chat && "subscribe" in chat) chat.subscribe(() => {});
    await pass(500);

    void client.renewToken();
    watchEffect(() => void chat?.push("say", { text: text.value }));
    await pass(500);
    key.value = "b";
    await pass(500);
    text.value = "two";
    await pass(500);
    expect(said).toEqual(["chat:1 a one", "chat:1 a two"]);
  });

  it("in Svelte", async () => {
    const { client, said } = await open();
    const page = `<script>
      import { useChannel } from "simurgh/svelte";
      const { client } = $props();
      let key = $state("a");
      let text = $state("");
      const chat = useChannel(client, "chat:1", () => ({ key }));
      $effect(() => { if (text) chat.push("say", { text }); });

      setTimeout(() => { client.renewToken(); text = "one"; }, 500);
      setTimeout(() => { key = "b"; }, 1000);
      setTimeout(() => { text = "two"; }, 1500);
    </script>`;
    await mountSvelte(page, { client });

    await pass(2_000);
    expect(said).toEqual(["chat:1 a one", "chat:1 a two"]);
  });
});
