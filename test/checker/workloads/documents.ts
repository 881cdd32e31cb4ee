import pg from "pg";
import * as Y from "yjs";
import { lasting } from "../../support/lasting.js";
import { Prng } from "../../support/prng.js";
import { IDLE_MS } from "../node/documents/settings.js";
import { loadProvider, type ProviderModule } from "../releases.js";
import type { Judgement, Scene, Workload } from "../scene.js";
import { documentsTable } from "../setups/documents.js";
import { type DocumentStory, judgeDocument, type Word } from "./document-judge.js";
import { DocumentTab } from "./document-tab.js";
import { LaggingDoc } from "./lagging-doc.js";

/** The first fault meets saves that are under way. */
const HEAD_START_MS = 4_000;

/** A late save shows only in a document whose tabs are all on other nodes, because any further edit repairs it. So there must be many. */
const WRITTEN_AT_ONCE = 16;

/** A save that has lost its node twice waits for 20 s. */
const LAST_SAVES_MS = 45_000;

/** Short-lived Yjs documents of `node/parts/documents.ts`. Nobody returns to most of them, so nothing mends a loss. */
export const documents: Workload = {
  name: "documents",
  setups: [documentsTable],
  needsStore: true,
  parts: {},

  async start(scene) {
    const { clientRelease, deployFrom = clientRelease } = scene.plan;
    const users = new Users(scene, await Promise.all([clientRelease, deployFrom].map(loadProvider)));

    const scripts = [
      ...Array.from({ length: WRITTEN_AT_ONCE }, () => users.write),
      users.read,
      users.replace,
    ];
    const lanes = Promise.allSettled(scripts.map((script) => users.repeat(script)));
    scene.atEnd(() => users.end());
    await lasting(HEAD_START_MS);

    return {
      async finish() {
        users.isActive = false;
        for (const lane of await lanes) if (lane.status === "rejected") throw lane.reason;

        return judge(scene, users);
      },
    };
  },
};

class Users {
  readonly stories: DocumentStory[] = [];
  isActive = true;
  readonly #scene: Scene;
  readonly #libraries: readonly ProviderModule[];
  readonly #random: Prng;
  readonly #tabs: DocumentTab[] = [];

  constructor(scene: Scene, libraries: readonly ProviderModule[]) {
    this.#scene = scene;
    this.#libraries = libraries;
    this.#random = new Prng(scene.plan.seed, "documents");
  }

  /** Runs a script again and again, each time for a new document. */
  async repeat(script: (story: DocumentStory) => Promise<void>): Promise<void> {
    await lasting(this.#random.between(0, 2_000));

    while (this.isActive) {
      const story = { topic: `doc:${this.stories.length}`, beganAtMs: Date.now(), words: [], returned: [] };
      this.stories.push(story);
      await script(story);
    }
  }

  /** One tab, or two and the server, insert words for a few seconds. */
  readonly write = async (story: DocumentStory): Promise<void> => {
    const tabs = await this.#openTogether(story.topic, this.#random.chance(0.3) ? 2 : 1);
    const untilMs = Date.now() + this.#random.between(3_000, 6_000);

    const typing = tabs.map(async (tab) => {
      const words: Word[] = [];
      while (Date.now() < untilMs) {
        const word = addWord(story);
        words.push(word);
        tab.text.insert(0, word.text);
        await lasting(this.#random.between(100, 500));
      }

      await tab.untilSaved();
      for (const word of words) word.isConfirmed = true;
    });

    await Promise.all([...typing, ...tabs.slice(1).map((tab) => typeOnServer(tab, story))]);
    for (const tab of tabs) tab.close();
  };

  /** Three tabs open a new document at once, and return with its content after the room has expired. */
  readonly read = async (story: DocumentStory): Promise<void> => {
    const tabs = await this.#openTogether(story.topic, 3);
    for (const tab of tabs) tab.close();
    await lasting(3 * IDLE_MS);

    for (const { provider } of tabs) {
      const tab = await this.open(story.topic, provider.doc);
      story.returned.push(tab.text.toString());
      tab.close();
    }
  };

  /** A job replaces the text, and closes at once. */
  readonly replace = async (story: DocumentStory): Promise<void> => {
    const doc = this.#scene.plan.defects.includes("no-last-edit") ? new LaggingDoc() : undefined;
    const tab = await this.open(story.topic, doc, 0);

    tab.text.delete(0, tab.text.length);
    tab.text.insert(0, "[new]");
    tab.close();

    const { notes, faults } = this.#scene.journal;
    const countFaults = () => notes.filter(({ text }) => text.startsWith("fault ")).length;
    const endedFaults = faults.length;
    await lasting(1_500);
    story.replacement = { text: "[new]", metFault: countFaults() > endedFaults };
  };

  /** Resolves when the tab has the server's content. In a deploy, the tabs take turns with the providers of both releases. */
  async open(topic: string, doc?: Y.Doc, turn = this.#tabs.length): Promise<DocumentTab> {
    const library = this.#libraries[turn % this.#libraries.length];
    if (library === undefined) throw new Error("there is no client");

    const tab = new DocumentTab(library, this.#scene.balancer.url, topic, doc);
    this.#tabs.push(tab);
    await tab.untilSaved();
    return tab;
  }

  #openTogether(topic: string, count: number): Promise<DocumentTab[]> {
    return Promise.all(Array.from({ length: count }, () => this.open(topic)));
  }

  end(): void {
    this.isActive = false;
    for (const tab of this.#tabs) tab.close();
  }
}

function addWord({ words }: DocumentStory): Word {
  const word = { text: `[${words.length}]`, isConfirmed: false };
  words.push(word);
  return word;
}

async function typeOnServer({ client }: DocumentTab, story: DocumentStory): Promise<void> {
  const word = addWord(story);
  const server = client.channel("server");

  // Without a reply, the word stays unconfirmed.
  const reply = await server
    .join()
    .then(() => server.push("type", { topic: story.topic, word: word.text }))
    .catch(() => undefined);
  word.isConfirmed = Object(reply).isStored === true;
}

async function judge(scene: Scene, users: Users): Promise<Judgement> {
  const { stories } = users;
  const judgeAll = () => stories.flatMap(judgeDocument);

  const untilMs = Date.now() + LAST_SAVES_MS;
  do {
    await lasting(1_000);
    await readDatabase(scene, stories);
  } while (judgeAll().some(({ kind }) => kind === "not saved") && Date.now() < untilMs);

  // Then the rooms are gone, and the new tabs show what `load` returns.
  await lasting(3 * IDLE_MS);
  for (const story of stories) {
    const tab = await users.open(story.topic);
    story.last = tab.text.toString();
    tab.close();
  }

  const words = stories.flatMap((story) => story.words).filter(({ isConfirmed }) => isConfirmed);
  return {
    violations: judgeAll(),
    summary: `${stories.length} documents, ${words.length} words`,
    evidence: stories,
  };
}

async function readDatabase({ services }: Scene, stories: readonly DocumentStory[]): Promise<void> {
  const client = new pg.Client({ connectionString: services.get("database")?.url });
  await client.connect();
  const { rows } = await client.query("select topic, content from documents").finally(() => client.end());

  for (const story of stories) {
    const row = rows.find(({ topic }) => topic === story.topic);
    if (row === undefined) continue;

    const doc = new Y.Doc();
    Y.applyUpdate(doc, row.content);
    story.saved = doc.getText().toString();
  }
}
