import { vi } from "vitest";

vi.useFakeTimers();
// Push the event that starts the timer, and wait for `received()`.
await vi.advanceTimersByTimeAsync(60_000);
