import { bindingsByTopic, type UntypedChannelBinding } from "../../../src/client/bindings/channel-binding.js";
import type { AnyChannels } from "../../../src/client/types.js";
import type { Client } from "../../../src/client.js";
import type { Note } from "./app.js";
import type { Framework, Shown } from "./frameworks.js";
import type { Model } from "./model.js";

/** A part of a page that uses one topic. It shows each value to the model. */
export interface Component {
  readonly topic: string;
  /** Whether its pushes outlive it. */
  readonly isBinding: boolean;
  get(): { readonly status: string; readonly reply: unknown; readonly state: unknown };
  notes?(): readonly Note[];
  push(event: string, payload: object, options: object): Promise<unknown>;
  unmount(): void;
  /** Changes the topic and the params together. Returns what the component has become. */
  moveTo?(topic: string): Component;
}

export function mountBinding(client: Client<AnyChannels>, topic: string, model: Model): Component {
  const bindingOf = bindingsByTopic(client, () => (topic.startsWith("chat") ? { since: "-500" } : {}));
  return show(bindingOf(topic), topic, model);
}

const asChat = (topic: string) => `chat:${topic.slice("chat:".length)}` as const;

/** Each chat needs its own params. */
export function mountChatWindow(
  client: Client<AnyChannels>,
  firstTopic: string,
  model: Model,
  framework: Framework,
): Component {
  let shown: Shown = { topic: firstTopic, status: "joining", reply: undefined, notes: [] };
  let judge = model.listJudge(firstTopic);

  const window = framework(Object(client), asChat(firstTopic), (next) => {
    if (next.topic !== shown.topic) judge = model.listJudge(next.topic);
    shown = next;
    model.see(next.topic, next.reply);
    judge(next.notes);
  });

  function at(topic: string): Component {
    return {
      ...window,
      topic,
      isBinding: true,
      get: () => ({ ...shown, state: undefined }),
      notes: () => shown.notes,
      moveTo(next) {
        window.open(asChat(next));
        return at(next);
      },
    };
  }
  return at(firstTopic);
}

function show(binding: UntypedChannelBinding, topic: string, model: Model): Component {
  const list = binding.eventList("note");
  const notes = () => list.get() as readonly Note[]; // The client has no types here.
  const judge = model.listJudge(topic);

  const stops = [
    binding.subscribe(({ reply, state }) => {
      model.see(topic, reply);
      model.see(topic, state);
    }),
    list.subscribe(() => judge(notes())),
  ];
  function unmount(): void {
    for (const stop of stops) stop();
  }
  return { topic, isBinding: true, get: binding.get, notes, push: binding.push, unmount };
}

export function mountHandle(client: Client<AnyChannels>, topic: string, model: Model): Component {
  const handle = client.channel(topic);
  handle.onState((state) => model.see(topic, state));
  handle.onStatus(() => model.see(topic, handle.reply));
  handle.on("note", (note) => model.see(topic, note));

  handle.join().then(
    (reply) => model.see(topic, reply),
    (error) => model.require(error.status === "closed" || topic === "staff", error.message),
  );
  return { topic, isBinding: false, get: () => handle, push: handle.push, unmount: handle.leave };
}
