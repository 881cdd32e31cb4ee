import type { ServerResponse } from "node:http";
import { setTimeout as pause } from "node:timers/promises";
import { expect } from "vitest";
import { until } from "../wait.js";
import type { Backend } from "./backend.js";

/**
 * Checks what a config of HAProxy does with the requests of its only server when that is marked as down. `get` resolves with the status
 * of the answer, and rejects if the connection is closed.
 */
export async function expectOnlyPollsClosed(
  backend: Backend,
  get: (path: string) => Promise<number>,
): Promise<void> {
  const answers = async (path: string, status: number) => {
    // The config for production refuses an address that opens more than 500 connections in 10 s.
    await pause(50);
    return (await get(path)) === status;
  };
  await until(async () => (await answers("/", 200)) && answers("/?vsn=2.0.0", 200), "the server is up");

  const held: ServerResponse[] = [];
  backend.onWork = (_request, response) => void held.push(response);
  const outcomeOf = (path: string) => get(path).catch(() => "closed");
  const [page, poll] = [outcomeOf("/work"), outcomeOf("/work?vsn=2.0.0")];
  await until(() => held.length === 2, "the server has both requests");

  backend.readyStatus = undefined;
  await until(() => answers("/", 503), "the server is down");
  // HAProxy 2.6 first tries another server, and answers with the result.
  expect(await poll).toBeOneOf(["closed", 503]);

  for (const response of held) response.end();
  expect(await page).toBe(200);
}
