import { vi } from "vitest";

vi.useFakeTimers();
// Push the event that starts the timer, and wait for `received()`.
vi.advanceTimersByTime(60_000);
