import { expect, test } from "vitest";
import { searchOptions } from "../../../docs/.vitepress/search.mjs";

test.each([
  ["logging in production", "logging in production"],
  ["how to log in a handler", "log in handler"],
  ["logging out of memory", "logging out of memory"],
  ["log in", "sign in"],
  ["logging in?", "sign in"],
  ["logging in with Google", "sign in with Google"],
  ["log out a user", "sign out user"],
  ["login page", "sign in page"],
  ["signing in users", "sign in users"],
])("the manual's search reads '%s' as '%s'", (query, words) => {
  expect(searchOptions.tokenize(query).join(" ")).toBe(words);
});
