import { OLD_CONTENT } from "../node/documents/settings.js";
import type { Violation } from "../scene.js";

/** A text in brackets that a client or the server has inserted. */
export interface Word {
  readonly text: string;
  /** Whether its writer was told that it is stored. */
  isConfirmed: boolean;
}

/** What happened to one document. */
export interface DocumentStory {
  readonly topic: string;
  readonly beganAtMs: number;
  readonly words: Word[];
  /** Set if a job has replaced the old content by this word, and has closed without waiting. */
  replacement?: { readonly text: string; readonly metFault: boolean };
  /** What tabs have shown when they returned with the content that they had before. */
  readonly returned: string[];
  /** The application's own copy at the end. Undefined: it has no row. */
  saved?: string | undefined;
  /** What a new tab shows at the end. */
  last?: string;
}

const countOf = (text: string, part: string): number => text.split(part).length - 1;

export function judgeDocument(story: DocumentStory): Violation[] {
  const { topic, beganAtMs, words, replacement, returned, saved, last } = story;
  const violations: Violation[] = [];
  const report = (kind: string, text: string): void =>
    void violations.push({ kind, text: `${topic}: ${text}`, atMs: beganAtMs });

  const copies = [
    ...returned.map((text) => ["a tab that returned", text]),
    ["the database", saved],
    ["a new tab", last],
  ];
  for (const [where, text = ""] of copies) {
    const doubled = [OLD_CONTENT, ...words.map((word) => word.text)].find((part) => countOf(text, part) > 1);
    if (doubled !== undefined) report("doubled", `${where} has ${doubled} twice`);
  }

  const expected = words.filter(({ isConfirmed }) => isConfirmed).map(({ text }) => text);
  if (replacement === undefined) expected.push(OLD_CONTENT);

  const missingIn = (text = ""): string => expected.filter((word) => !text.includes(word)).join("");
  if (missingIn(saved) !== "") report("not saved", `the database lacks ${missingIn(saved)}`);
  if (last === undefined) return violations;
  if (missingIn(last) !== "") report("lost", `a new tab lacks ${missingIn(last)}`);

  // A fault can lose the job's push as a whole. Its provider has then warned.
  const allowed = replacement?.metFault ? [replacement.text, OLD_CONTENT] : [replacement?.text];
  if (replacement !== undefined && !allowed.includes(last))
    report("lost at close", `a job has written ${replacement.text}, and a new tab has "${last}"`);

  return violations;
}
