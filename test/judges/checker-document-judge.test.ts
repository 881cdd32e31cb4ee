import { expect, it } from "vitest";
import { type DocumentStory, judgeDocument } from "../checker/workloads/document-judge.js";

const typed: DocumentStory = {
  topic: "doc:1",
  beganAtMs: 0,
  words: [
    { text: "[0]", isConfirmed: true },
    { text: "[1]", isConfirmed: false },
  ],
  returned: ["[old]"],
  saved: "[0][old]",
  last: "[0][old]",
};
const replaced = (last: string, metFault: boolean) => ({
  words: [],
  replacement: { text: "[new]", metFault },
  last,
});

it.each<[string, Partial<DocumentStory>, string[]]>([
  ["an unconfirmed word is missing", {}, []],
  ["a confirmed word is missing", { saved: "[old]", last: "[old]" }, ["not saved", "lost"]],
  ["the old content is missing", { last: "[0]" }, ["lost"]],
  ["the database has no row", { saved: undefined }, ["not saved"]],
  ["a tab returns to two conversions", { returned: ["[old][old]"] }, ["doubled"]],
  ["an unconfirmed word is there twice", { last: "[1][1][0][old]" }, ["doubled"]],
  ["a job's text is there", replaced("[new]", false), []],
  ["a job's push is lost in a fault", replaced("[old]", true), []],
  ["a job's push is lost without a fault", replaced("[old]", false), ["lost at close"]],
  ["only a job's deletion is stored", replaced("", true), ["lost at close"]],
])("the judge of documents, if %s", (_case, difference, kinds) => {
  expect(judgeDocument({ ...typed, ...difference }).map(({ kind }) => kind)).toEqual(kinds);
});
