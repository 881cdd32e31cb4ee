import { createElement } from "react";
import { expect, it, onTestFinished } from "vitest";
import { type Chat, type Message, pageSize } from "../../examples/team-chat/src/shared.js";
import { useMessages } from "../../examples/team-chat/src/web/use-messages.js";
import { connect } from "../../src/client-node.js";
import { channel, socket } from "../../src/index.js";
import { useChannel } from "../../src/react.js";
import { openReactPage } from "../support/browser/react-page.js";
import { useEndpoints } from "../support/channels/endpoints.js";
import { until } from "../support/wait.js";

const start = useEndpoints();

const soon = { timeout: 15_000 };

function message(seq: number, version = seq): Message {
  return { chatId: "launch", id: `id ${seq}`, seq, version, author: "ada", body: `v${version}`, sentAtMs: 0 };
}

/** A full page that ends before `seq`, newest first. */
const pageBefore = (seq: number) => Array.from({ length: pageSize }, (_, index) => message(seq - 1 - index));

/** Opens a chat whose server is the test, which decides when each reply and event arrives. */
async function openChat(version: number, firstPage: Message[]) {
  const requests: { event: string; payload: unknown; reply(page: object): void }[] = [];
  const inbox = channel()
    .join()
    .onOther(
      (_ch, event, payload) => new Promise<object>((reply) => requests.push({ event, payload, reply })),
    );
  const { endpoint, port } = await start({ sockets: { "/socket": socket().channel("inbox:*", inbox) } });
  const client = connect(`ws://127.0.0.1:${port}/socket`);
  onTestFinished(() => client.disconnect());

  let latest: ReturnType<typeof useMessages> | undefined;
  function Messages({ chat }: { chat: Chat }) {
    // This client has no types.
    latest = useMessages(useChannel(client, "inbox:ada") as never, chat);
    return null;
  }

  const page = await openReactPage();
  onTestFinished(page.close);
  const chat = { id: "launch", title: "Launch", owner: "ada", readSeq: 0, unread: 0, members: [] };

  const tab = {
    shown: () => latest?.messages,
    showOlder: () => latest?.showOlder(),
    listHas: (version: number) => page.render(createElement(Messages, { chat: { ...chat, version } })),
    broadcast: (changed: Message) => endpoint.broadcast("inbox:ada", "message", changed),

    async answer(event: string, bound: object, messages: Message[]) {
      await until(() => requests.length > 0, `the tab pushes ${event}`);
      const request = requests.shift();
      expect(request).toMatchObject({ event, payload: bound });
      request?.reply({ messages });
    },
  };

  await tab.listHas(version);
  await tab.answer("read_before", { seq: version + 1 }, firstPage);
  await expect.poll(tab.shown, soon).toEqual(firstPage.toReversed());
  return tab;
}

it("shows a live message at once, and then fetches the one that it has missed", async () => {
  const tab = await openChat(1, [message(1)]);

  await tab.broadcast(message(3));
  await expect.poll(tab.shown, soon).toEqual([message(1), message(3)]);

  await tab.listHas(3);
  await tab.answer("read_changes", { version: 1 }, [message(2), message(3)]);
  await expect.poll(tab.shown, soon).toEqual([message(1), message(2), message(3)]);
});

it("catches up page by page, even if the last change has no row", async () => {
  const tab = await openChat(1, [message(1)]);

  await tab.listHas(120);
  await tab.answer("read_changes", { version: 1 }, pageBefore(52).toReversed());
  await tab.answer("read_changes", { version: 51 }, [message(52)]);
  await expect.poll(tab.shown, soon).toHaveLength(52);

  await tab.listHas(121);
  await tab.answer("read_changes", { version: 120 }, []);
});

it("ignores a repeated event after the message has changed", async () => {
  const tab = await openChat(2, [message(1, 2)]);

  await tab.broadcast(message(1));
  await tab.broadcast(message(3));
  await expect.poll(tab.shown, soon).toEqual([message(1, 2), message(3)]);
});

it("shows an edit that overtakes its page once that page has arrived", async () => {
  const tab = await openChat(200, pageBefore(201));

  await tab.broadcast(message(150, 201));
  await tab.broadcast(message(202));
  await expect.poll(tab.shown, soon).toEqual([...pageBefore(201).toReversed(), message(202)]);

  tab.showOlder();
  await tab.answer("read_before", { seq: 151 }, pageBefore(151));
  await expect.poll(tab.shown, soon).toHaveLength(101);
  expect(tab.shown()).toContainEqual(message(150, 201));
});

it("leaves no hole if it skips to the latest page while an older one is on its way", async () => {
  const tab = await openChat(200, pageBefore(201));

  tab.showOlder();
  await tab.listHas(200);
  await tab.listHas(900);
  await tab.answer("read_before", { seq: 151 }, pageBefore(151));
  await tab.answer("read_before", { seq: 901 }, pageBefore(901));

  await expect.poll(tab.shown, soon).toEqual(pageBefore(901).toReversed());
});
