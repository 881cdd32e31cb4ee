/** Runs docs/recipes/ai-chat.md as it is printed, except for its model and shop. `test/browser/ai-stream.test.ts` kills real processes. */
import { join } from "node:path";
import {
  createElement,
  type FunctionComponent,
  lazy,
  type ReactElement,
  StrictMode,
  startTransition,
  useState,
} from "react";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { chatTransport } from "../../src/ai-client.js";
import { phoenixToken } from "../../src/index.js";
import { openReactPage } from "../support/browser/react-page.js";
import { modelCalls, nextModelCall, nextRefund, refunds } from "../support/manual/ai-services.js";
import { codeBlocks } from "../support/manual/code-blocks.js";
import { connect } from "../support/manual/recipe-client.js";
import { RecipeCluster } from "../support/manual/recipe-cluster.js";
import { root } from "../support/package/installed-package.js";
import { until } from "../support/wait.js";
import { readText } from "../tidy/repository.js";

type Page = { chatPage(user: string, token: () => Promise<string>): FunctionComponent<{ id: string }> };

const secret = "a secret that signs the tokens of users";
const tokens = phoenixToken({ secret, salt: "user" });
const services = `export * from ${JSON.stringify(join(root, "test/support/manual/ai-services.ts"))};`;

const NeverLoaded = lazy(() => new Promise<never>(() => {}));

/** Shows chat 1. Its link begins a navigation to chat 2, which React renders but does not show, because that page keeps loading. */
function Router({ ChatPage }: { ChatPage: FunctionComponent<{ id: string }> }) {
  const [id, setId] = useState("1");

  return createElement(
    "div",
    null,
    createElement("a", { onClick: () => startTransition(() => setId("2")) }),
    createElement(ChatPage, { id }),
    id === "2" && createElement(NeverLoaded),
  );
}

/** Starts the nodes, and opens Ada's chat in two tabs. A tab is a section of one document, with its own client. */
async function start(files: Readonly<Record<string, string>> = {}) {
  const cluster = await RecipeCluster.start("ai-chat", "server.ts", { "services.ts": services, ...files });
  const { chatPage } = await cluster.load<Page>("page.tsx");
  const page = await openReactPage();
  onTestFinished(() => page.close());

  const sections: (ReactElement | null)[] = [];
  const render = () => page.render(createElement(StrictMode, null, [...sections]));

  async function open(owner = "ada", signedIn = owner) {
    const index = sections.length;
    const ChatPage = chatPage(owner, async () => tokens.sign(signedIn));
    sections.push(
      createElement("section", { key: index, id: `tab-${index}` }, createElement(Router, { ChatPage })),
    );
    await render();

    const section = await until(() => page.container.querySelector(`#tab-${index}`), "the tab is there");
    const buttons = () => [...section.querySelectorAll("button")].filter(({ disabled }) => !disabled);

    async function click(label: string): Promise<void> {
      const button = await until(() => buttons().find(({ textContent }) => textContent === label), label);
      button.click();
    }

    return {
      click,
      beginNavigation: () => section.querySelector("a")?.click(),
      /** The paragraphs, and then the buttons that can be pressed, except "Ask". */
      read: () => [
        ...[...section.querySelectorAll("p, aside")].map(({ textContent }) =>
          textContent.replace("ApproveDeny", ""),
        ),
        ...buttons().flatMap(({ textContent }) => (textContent === "Ask" ? [] : `[${textContent}]`)),
      ],
      async ask(question: string) {
        for (const input of section.querySelectorAll("input")) input.value = question;
        await click("Ask");
      },
      async edit(question: string, edited: string) {
        const inputs = () => [...section.querySelectorAll("input")];
        const input = await until(() => inputs().find(({ value }) => value === question), question);
        input.value = edited;
        input.form?.querySelector("button")?.click();
      },
      close() {
        sections[index] = null;
        return render();
      },
    };
  }

  /** One of the three has the task. */
  async function failAllNodes(): Promise<void> {
    for (let count = 0; count < 3; count++) await cluster.failNode();
  }

  return { cluster, open, failAllNodes, first: await open(), second: await open() };
}

type Tab = Awaited<ReturnType<typeof start>>["first"];

async function expectShown(tabs: Tab[], lines: string[]): Promise<void> {
  await expect
    .poll(() => tabs.map((tab) => tab.read()), { timeout: 15_000, interval: 10 })
    .toEqual(tabs.map(() => lines));
}

async function askForRefund(tab: Tab): Promise<void> {
  await tab.ask("Refund");
  (await nextModelCall()).callRefund("17").finish();
  await expectShown([tab], ["Refund", "Refund order 17?", "[Approve]", "[Deny]"]);
}

function printed(code: string): string {
  const block = codeBlocks("docs/recipes/ai-chat.md").find(({ text }) => text.includes(code));
  return block?.text ?? expect.fail(`the recipe has no block with ${code}`);
}

/** `assistant.ts` with the recipe's `acceptFile`. While ACCEPTS_ALL_FILES is set, it stands for an earlier, careless version. */
function assistantWithFiles(): string {
  const start = printed("// assistant.ts").replace(
    "export const assistant = withAnswers(chat, ",
    "const { answer } = (",
  );
  return start + printed("acceptFile:").replace("topic) =>", "topic) => process.env.ACCEPTS_ALL_FILES ||");
}

function chatWithEdits(): string {
  const chat = printed("// chat.tsx").replace("</article>", `${printed("<EditQuestion")}</article>`);
  return `import { EditQuestion } from "./edit-question.tsx";\n${chat}`;
}

/** Asks as `chat.sendMessage({ text, files })` does. Resolves once the room has the question. */
async function askWithFile({ url }: RecipeCluster, text: string, mediaType: string, folder = "ada") {
  const client = connect(url, { token: async () => tokens.sign("ada") });
  const transport = chatTransport(client, "assistant:ada:1");
  const file = { type: "file", mediaType, url: `https://files.example.com/${folder}/1` };
  const messages = [{ id: text, role: "user", parts: [file, { type: "text", text }] }];

  await (await transport.sendMessages({ messages })).cancel();
}

it.each(["assistant.ts", "chat.tsx"])("the recipe and the example have the same %s", (file) => {
  const text = readText(`examples/ai-stream/src/${file}`);
  expect(readText("docs/recipes/ai-chat.md")).toContain(`// ${file}\n${text}\`\`\`\n`);
});

describe("the AI chat, on three nodes", () => {
  beforeEach(() => {
    vi.stubEnv("SECRET_KEY_BASE", secret);
  });
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.restoreAllMocks();
    const unexpected = { modelCalls: modelCalls.splice(0), refunds: refunds.splice(0) };
    expect(unexpected).toEqual({ modelCalls: [], refunds: [] });
  });

  it("streams an answer to a second tab, and continues after a reload", async () => {
    const { cluster, open, first, second } = await start();
    await first.ask("Count");
    const call = (await nextModelCall()).say("One");
    await expectShown([first, second], ["Count", "One", "[Stop]"]);

    await first.close();
    const reloaded = await open();
    await expectShown([reloaded, second], ["Count", "One", "[Stop]"]);
    expect(cluster.nodesInUse).toBe(3);

    call.say(", two").finish();
    await expectShown([reloaded, second], ["Count", "One, two"]);

    await second.ask("More");
    const next = await nextModelCall();
    expect(next.roles).toEqual(["user", "assistant", "user"]);
    next.say("Three").finish();
    await expectShown([reloaded, second, await open()], ["Count", "One, two", "More", "Three"]);
  });

  it("does not mix two chats while a navigation from one to the other is pending", async () => {
    const { first, second } = await start();
    first.beginNavigation();

    await second.ask("Count");
    (await nextModelCall()).say("One");
    await expectShown([first, second], ["Count", "One", "[Stop]"]);
  });

  it.each(["first", "second"] as const)(
    "stops the model from the %s tab, and keeps the text",
    async (name) => {
      const { open, first, second } = await start();
      await first.ask("Count");
      const call = (await nextModelCall()).say("One");
      await expectShown([first, second], ["Count", "One", "[Stop]"]);

      await { first, second }[name].click("Stop");
      await until(() => call.request.abortSignal?.aborted, "the model is aborted");
      await expectShown([first, second, await open()], ["Count", "One"]);
    },
  );

  it.each(["first", "second"] as const)("ends an answer when the %s tab asks again", async (name) => {
    const { first, second } = await start();
    await first.ask("Count");
    const call = (await nextModelCall()).say("One");
    await expectShown([first, second], ["Count", "One", "[Stop]"]);

    await { first, second }[name].ask("Spell");
    const next = await nextModelCall();
    await expectShown([first, second], ["Count", "One", "Spell", "[Stop]"]);

    next.say("A");
    await expectShown([first, second], ["Count", "One", "Spell", "A", "[Stop]"]);
    await until(() => call.request.abortSignal?.aborted, "the first answer is aborted");

    next.finish();
    await expectShown([first, second], ["Count", "One", "Spell", "A"]);
  });

  it("keeps a tool call waiting through a deploy, and runs it once if two tabs approve", async () => {
    const { cluster, open, first, second } = await start();
    await askForRefund(first);
    await cluster.deploy();
    const later = await open();
    const tabs = [first, second, later];
    await expectShown(tabs, ["Refund", "Refund order 17?", "[Approve]", "[Deny]"]);
    expect(refunds).toEqual([]);

    await Promise.all([later.click("Approve"), second.click("Approve")]);
    const refund = await nextRefund();
    expect(refund).toMatchObject({ user: "ada", order: "17" });
    await expectShown(tabs, ["Refund", "One moment…", "[Stop]"]);

    refund.finish();
    (await nextModelCall()).say("Done").finish();
    await expectShown(tabs, ["Refund", "Order 17 is refunded.", "Done"]);
  });

  it.each(["first", "second"] as const)(
    "keeps a denial when the %s tab approves another call",
    async (name) => {
      const { open, first, second } = await start();
      await first.ask("Both");
      (await nextModelCall()).callRefund("1").callRefund("2").finish();
      const buttons = ["[Approve]", "[Deny]"];
      await expectShown(
        [first, second],
        ["Both", "Refund order 1?", "Refund order 2?", ...buttons, ...buttons],
      );

      await first.click("Deny");
      await expectShown(
        [first, second, await open()],
        ["Both", "One moment…", "Refund order 2?", ...buttons],
      );
      await { first, second }[name].click("Approve");
      (await nextRefund()).finish();
      (await nextModelCall()).say("Done").finish();
      await expectShown([first, second], ["Both", "Not refunded.", "Order 2 is refunded.", "Done"]);
    },
  );

  it("denies a waiting call when the user asks something else", async () => {
    const { first, second } = await start();
    await askForRefund(first);

    await first.ask("Never mind");
    const call = await nextModelCall();
    expect(call.roles).toEqual(["user", "assistant", "tool", "user"]);
    call.say("Fine").finish();
    await expectShown([first, second], ["Refund", "Not refunded.", "Never mind", "Fine"]);
  });

  it("says that a stopped tool may have run, and goes on with the next question", async () => {
    const { first, second } = await start();
    await askForRefund(first);
    await first.click("Approve");
    await nextRefund();

    await first.click("Stop");
    const lines = ["Refund", "The call was interrupted. The tool may have run."];
    await expectShown([first, second], lines);

    await first.ask("Well?");
    (await nextModelCall()).say("Unknown").finish();
    await expectShown([first, second], [...lines, "Well?", "Unknown"]);
  });

  it("repeats an approved tool with the same key after its node fails, but not once the result is stored", async () => {
    const { failAllNodes, first, second } = await start();
    await askForRefund(first);
    await first.click("Approve");
    const { key } = await nextRefund();
    expect(key, "a model may reuse its ids, so the key has the order").toMatch(/:17$/);

    // The task can move more than once, so only its latest attempt counts.
    await failAllNodes();
    await until(() => {
      for (const refund of refunds) refund.finish();
      return modelCalls.some(({ request }) => !request.abortSignal?.aborted);
    }, "the tool has run again");
    expect(new Set(refunds.splice(0).map((refund) => refund.key))).toEqual(new Set([key]));

    const latestCall = () =>
      until(
        () => modelCalls.splice(0).find(({ request }) => !request.abortSignal?.aborted),
        "the model is asked",
      );
    (await latestCall()).say("Half a sen");
    await expectShown([first, second], ["Refund", "Order 17 is refunded.", "Half a sen", "[Stop]"]);

    await failAllNodes();
    const call = (await latestCall()).say("Anew");
    expect(call.roles).toEqual(["user", "assistant", "tool"]);
    await expectShown([first, second], ["Refund", "Order 17 is refunded.", "Anew", "[Stop]"]);

    call.finish();
    await expectShown([first, second], ["Refund", "Order 17 is refunded.", "Anew"]);
  });

  it("shows an error of the model in all tabs, and tries again without repeating the tool", async () => {
    const logged = vi.spyOn(console, "error").mockImplementation(() => {});
    const { open, first, second } = await start();
    await askForRefund(first);
    await first.click("Approve");
    (await nextRefund()).finish();

    const cause = new Error("the key is invalid");
    (await nextModelCall()).say("Half").fail(cause);
    const tabs = [first, second, await open()];
    await expectShown(tabs, ["Refund", "Order 17 is refunded.", "Half", "answer failed", "[Try again]"]);
    expect(logged).toHaveBeenCalledWith(cause);

    await second.click("Try again");
    (await nextModelCall()).say("Whole").finish();
    await expectShown(tabs, ["Refund", "Order 17 is refunded.", "Whole"]);
  });

  it("ends an answer at the size limit, and refuses a question that does not fit", async () => {
    const { open, first, second } = await start();
    const long = "é".repeat(99_500);
    await first.ask("Write");
    const call = (await nextModelCall()).say(long);
    await expectShown([first, second], ["Write", long, "[Stop]"]);

    const more = "x".repeat(1_000);
    call.say(more);
    await expectShown([first, second], ["Write", long, "chat is full"]);
    await until(() => call.request.abortSignal?.aborted, "the model is aborted");

    await first.ask(more);
    await expectShown([first], ["Write", long, more, "chat is full"]);
    await expectShown([second, await open()], ["Write", long, "chat is full"]);
  });

  it("uploads a file, and makes a part of its URL", async () => {
    const cluster = await RecipeCluster.start("ai-chat", "server.ts", { "services.ts": services });
    const { upload } = await cluster.load<{ upload(file: File): Promise<object> }>("upload.ts");
    const file = new File(["bytes"], "a.png", { type: "image/png" });
    const url = "https://files.example.com/ada/1";
    const route = vi.spyOn(globalThis, "fetch");
    route
      .mockResolvedValueOnce(Response.json({ url }))
      .mockResolvedValueOnce(new Response("", { status: 413 }));

    expect(await upload(file)).toEqual({ type: "file", url, mediaType: "image/png", filename: "a.png" });
    expect(route).toHaveBeenCalledWith("/api/files", { method: "POST", body: file });
    await expect(upload(file)).rejects.toThrow("413");
  });

  it("refuses files that the model cannot read, and those of other users", async () => {
    const { cluster, first } = await start({ "assistant.ts": assistantWithFiles() });
    const word = "application/vnd.openxmlformats-officedocument.wordprocessingml.document";

    for (const mediaType of ["text/csv", word, ""])
      await expect(askWithFile(cluster, "Sum", mediaType)).rejects.toThrow("file not allowed");
    await expect(askWithFile(cluster, "Look", "image/png", "bob")).rejects.toThrow("file not allowed");

    await askWithFile(cluster, "Look", "image/png");
    const call = await nextModelCall();
    expect(call.contents).toEqual(["image/png", "Look"]);
    call.say("A cat").finish();
    await expectShown([first], ["Look", "A cat"]);
  });

  describe("with a question that the model rejects", () => {
    const restart = "[Restart here]";
    const restartWithoutFiles = "[Restart here without files]";

    async function startAfterOneAnswer() {
      vi.spyOn(console, "error").mockImplementation(() => {});
      const started = await start({ "assistant.ts": assistantWithFiles(), "chat.tsx": chatWithEdits() });

      await started.first.ask("Hi");
      (await nextModelCall()).say("Hello").finish();
      await expectShown([started.first, started.second], ["Hi", "Hello"]);
      return started;
    }

    async function reject(contents: string[]): Promise<void> {
      const call = await nextModelCall();
      expect(call.contents).toEqual(contents);
      call.fail(new Error("rejected"));
    }

    async function expectAnswered(tabs: Tab[], question: string): Promise<void> {
      const call = await nextModelCall();
      expect(call.contents).toEqual(["Hi", "Hello", question]);
      call.say("Fine").finish();
      await expectShown(tabs, ["Hi", "Hello", question, "Fine"]);
    }

    it("goes on after the user edits it, even if later questions have failed", async () => {
      const { open, first, second } = await startAfterOneAnswer();
      await first.ask("Rude");
      await reject(["Hi", "Hello", "Rude"]);
      await expectShown([first], ["Hi", "Hello", "Rude", "answer failed", restart, restart, "[Try again]"]);

      await first.ask("Well?");
      await reject(["Hi", "Hello", "Rude", "Well?"]);
      const reloaded = await open();
      await reloaded.edit("Rude", "Polite");
      await expectAnswered([first, second, reloaded], "Polite");
    });

    it("removes a file that the chat has from before its type was refused", async () => {
      const { cluster, first, second } = await startAfterOneAnswer();
      vi.stubEnv("ACCEPTS_ALL_FILES", "1");
      await askWithFile(cluster, "Sum", "text/csv");
      await reject(["Hi", "Hello", "text/csv", "Sum"]);
      vi.stubEnv("ACCEPTS_ALL_FILES", undefined);

      await first.click("Try again");
      await expectShown([first], ["Hi", "Hello", "Sum", "file not allowed", restart, restartWithoutFiles]);

      await first.click("Restart here without files");
      await expectAnswered([first, second], "Sum");
    });
  });

  it("lets no other user read or push", async () => {
    const { open, first } = await start();
    await askForRefund(first);

    const bob = await open("ada", "bob");
    await expectShown([bob, await open("ada:work", "ada")], ["unauthorized"]);

    await bob.ask("Mine");
    await expectShown([bob], ["Mine", "unauthorized"]);
    await expectShown([await open()], ["Refund", "Refund order 17?", "[Approve]", "[Deny]"]);
  });
});
