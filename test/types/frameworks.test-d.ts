/** The types of the bindings and of the entries for frameworks. `tsc -p test/tsconfig.json` checks this file. */

import { get, writable } from "svelte/store";
import { expectTypeOf } from "vitest";
import { computed, ref } from "vue";
import { z } from "zod";
import { bindChannel } from "../../src/bindings.js";
import { connect } from "../../src/client.js";
import { channel, socket } from "../../src/index.js";
import * as react from "../../src/react.js";
import * as svelte from "../../src/svelte.js";
import * as vue from "../../src/vue.js";

const room = channel<{ said: { at: Date } }>()
  .history("said")
  .join(z.object({ name: z.string(), password: z.string() }), () => ({ id: 1 }))
  .on("say", z.object({ body: z.string() }), () => ({ length: 1 }));
const news = channel<{ story: { n: number } }>().join(() => {});
const app = socket().channel("room:*", room).channel("news", news);

const client = connect<typeof app>("/socket");
const params = { name: "Ada", password: "" };
declare const id: string | undefined;
type Said = react.EventList<{ at: string }>;
expectTypeOf<Said>().toExtend<readonly { at: string }[]>();
expectTypeOf<readonly { at: string }[]>().toExtend<Said>();

{
  const lobby = bindChannel(client, "room:lobby", params);
  expectTypeOf(lobby.get().reply).toEqualTypeOf<{ id: number } | undefined>();
  expectTypeOf(lobby.eventList("said").get()).toEqualTypeOf<Said>();
  expectTypeOf(lobby.rejoin({ password: "new" })).resolves.toEqualTypeOf<{ id: number }>();
  // @ts-expect-error: the param is misspelt
  lobby.rejoin({ pasword: "new" });
  // @ts-expect-error: the event belongs to another channel
  lobby.on("story", () => {});
  // @ts-expect-error: the params are missing
  bindChannel(client, "room:lobby");
  // A binding is a store of Svelte.
  expectTypeOf(get(lobby).topic).toBeString();
}

{
  const lobby = react.useChannel(client, id ? `room:${id}` : null, params);
  expectTypeOf(react.useEventList(lobby, "said")).toEqualTypeOf<Said>();
  lobby.push("say", { body: "hello" }, { timeoutMs: 1, signal: AbortSignal.abort() });
  react.useHistoryNotice(lobby, ({ recovered }) => expectTypeOf(recovered).toBeBoolean());
  react.useChannel(client, null);
  // @ts-expect-error: no channel has this topic
  react.useChannel(client, id ? "rom:1" : null, params);
}

{
  const lobby = vue.useChannel(
    client,
    () => (id ? `room:${id}` : null),
    () => params,
  );
  expectTypeOf(lobby.reply.value).toEqualTypeOf<{ id: number } | undefined>();
  expectTypeOf(vue.useEventList(lobby, "said").value).toEqualTypeOf<Said>();
  vue.useHistoryNotice(lobby, ({ recovered }) => expectTypeOf(recovered).toBeBoolean());
  vue.useEvent(lobby, "said", ({ at }) => expectTypeOf(at).toBeString());
  lobby.push("say", { body: "hello" }, { timeoutMs: 1 });
  vue.useChannel(
    client,
    computed(() => `room:${id}` as const),
    ref(params),
  );
  vue.useEventList(vue.useChannel(client, ref<"news" | null>(null)), "story");
  // @ts-expect-error: the params are missing
  vue.useChannel(client, "room:lobby");
  // @ts-expect-error: the params have another type
  vue.useChannel(client, "room:lobby", () => ({ name: 1, password: "" }));
  // @ts-expect-error: the event belongs to another channel
  vue.useEventList(lobby, "story");
}

{
  const lobby = svelte.useChannel(
    client,
    () => (id ? `room:${id}` : null),
    () => params,
  );
  expectTypeOf(get(lobby).reply).toEqualTypeOf<{ id: number } | undefined>();
  expectTypeOf(get(svelte.useEventList(lobby, "said"))).toEqualTypeOf<Said>();
  svelte.useHistoryNotice(lobby, ({ recovered }) => expectTypeOf(recovered).toBeBoolean());
  svelte.useEvent(lobby, "said", ({ at }) => expectTypeOf(at).toBeString());
  lobby.push("say", { body: "hello" }, { timeoutMs: 1 });
  svelte.useEventList(svelte.useChannel(client, writable<"news" | null>(null)), "story");
  // @ts-expect-error: the params are missing
  svelte.useChannel(client, "room:lobby");
  // @ts-expect-error: the event belongs to another channel
  svelte.useEventList(lobby, "story");
}

{
  const board = channel()
    .state(() => ({ cards: [{ title: "" }], secret: 1 }))
    .join()
    .view(({ cards }) => ({ cards }));
  const boards = socket().channel("board:*", board);
  const boardClient = connect<typeof boards>("/socket");

  const { binding } = react.useChannel(boardClient, id ? `board:${id}` : null);
  expectTypeOf(react.useSelect(binding, ({ cards }) => cards.length)).toEqualTypeOf<number | undefined>();
  const titles = react.useSelect(bindChannel(boardClient, "board:1"), ({ cards }) =>
    cards.map(({ title }) => title),
  );
  expectTypeOf(titles).toEqualTypeOf<string[] | undefined>();
  // @ts-expect-error: the view lacks this field
  react.useSelect(binding, ({ secret }) => secret);
  // @ts-expect-error: the channel changes with each state, so it would render the component anyway
  react.useSelect(react.useChannel(boardClient, "board:1"), () => 1);
}
