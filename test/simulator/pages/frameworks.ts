/** A chat window in each framework. Its topic and its params change together, and reach the client when the framework says so. */

import { createElement } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { get, writable } from "svelte/store";
import { effectScope, ref, watchEffect } from "vue";
import type { Client } from "../../../src/client.js";
import * as react from "../../../src/react.js";
import * as svelte from "../../../src/svelte.js";
import * as vue from "../../../src/vue.js";
import type { Note } from "./app.js";
import type { Component } from "./component.js";
import { mountSvelte } from "./svelte-lifecycle.js";

export interface Shown {
  readonly topic: string;
  readonly status: string;
  readonly reply: unknown;
  readonly notes: readonly Note[];
}

interface Window extends Pick<Component, "push" | "unmount"> {
  open(topic: Topic): void;
}

export interface Chats {
  "chat:*": { join(params: { key: string; since: string }): object; on: { note: Note } };
}

export type Framework = (client: Client<Chats>, topic: Topic, render: (shown: Shown) => void) => Window;
type Topic = `chat:${string}`;

const paramsOf = (topic: string) => ({ key: topic, since: "-500" });

const inVue: Framework = (client, first, render) => {
  const topic = ref(first);
  const scope = effectScope();

  const push = scope.run(() => {
    const chat = vue.useChannel(client, topic, () => paramsOf(topic.value));
    const notes = vue.useEventList(chat, "note");
    watchEffect(
      () =>
        render(
          Object({
            topic: chat.topic.value,
            status: chat.status.value,
            reply: chat.reply.value,
            notes: notes.value,
          }),
        ),
      { flush: "post" },
    );
    return chat.push;
  });
  return {
    push: Object(push),
    open: (next) => Object.assign(topic, { value: next }),
    unmount: () => scope.stop(),
  };
};

const inSvelte: Framework = (client, first, render) => {
  const topic = writable(first);
  let push: unknown;
  let stop = () => {};

  const unmount = mountSvelte(() => {
    const chat = svelte.useChannel(client, topic, () => paramsOf(get(topic)));
    const notes = svelte.useEventList(chat, "note");
    let isMounted = true;
    const update = () =>
      queueMicrotask(() => isMounted && render(Object({ ...get(chat), notes: get(notes) })));
    const stops = [chat.subscribe(update), notes.subscribe(update)];

    push = chat.push;
    stop = () => {
      isMounted = false;
      for (const one of stops) one();
    };
  });
  return {
    push: Object(push),
    open: topic.set,
    unmount() {
      stop();
      unmount();
    },
  };
};

const inReact: Framework = (client, first, render) => {
  const root = createRoot(Object(globalThis).document.createElement("div"));
  let push: Window["push"];

  function Chat({ topic }: { topic: Topic }) {
    const chat = react.useChannel(client, topic, paramsOf(topic));
    const notes = react.useEventList(chat, "note");
    push = Object(chat.push);
    render(Object({ ...chat, notes }));
    return null;
  }
  const open = (topic: Topic) => flushSync(() => root.render(createElement(Chat, { topic })));

  open(first);
  return { push: (...given) => push(...given), open, unmount: () => root.unmount() };
};

export const frameworks = [inVue, inSvelte, inReact];
