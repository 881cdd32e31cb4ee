import { describe, expect, it } from "vitest";
import { originForm, pathOf } from "../../src/shared/request-path.js";

describe("the path of the request target", () => {
  it.each([
    ["/a/b", "/a/b"],
    ["/a/b?x=/c//d/", "/a/b"],
    ["//a///b//", "/a/b"],
    ["/a/b/?x", "/a/b"],
    ["/", "/"],
    ["///", "/"],
    ["/?x", "/"],
    ["*", "*"],
    ["/a%2F%2Fb/%", "/a%2F%2Fb/%"],
  ])("%j is %j", (target, path) => {
    expect(pathOf(target)).toBe(path);
  });
});

describe("the origin form of the request target", () => {
  it.each([
    ["/a?b=http://c/d", "/a?b=http://c/d"],
    ["//host/a", "//host/a"],
    ["http://host:4000/a/b?c=d", "/a/b?c=d"],
    ["WSS://[::1]/a", "/a"],
    ["http://host", "/"],
    ["http://host?c=d", "/?c=d"],
    ["/a?b=c#d?e", "/a?b=c"],
    ["*", "*"],
    ["host:443", "host:443"],
  ])("%j is %j", (target, form) => {
    expect(originForm(target)).toBe(form);
  });
});
