import type { Clock } from "../../../src/shared/clock.js";

/** One requirement of a contract. */
export interface ContractCase<Env, Capability extends string> {
  /** Completes the sentence "the implementation …". */
  readonly name: string;
  /** Capabilities without which the requirement does not apply. */
  readonly needs: readonly Capability[];
  /** Rejects if the implementation does not meet the requirement. */
  run(env: Env): Promise<void>;
}

/** The cases that apply to an implementation, and the others with the reason. */
export interface ApplicableCases {
  readonly cases: readonly { readonly name: string; run(): Promise<void> }[];
  readonly skipped: readonly { readonly name: string; readonly reason: string }[];
}

/** An implementation does not meet its contract. */
export class ContractViolation extends Error {
  override readonly name = "ContractViolation";
}

/** Throws a {@link ContractViolation} unless `condition` holds. */
export function check(condition: unknown, message: string): asserts condition {
  if (!condition) throw new ContractViolation(message);
}

/** Throws a {@link ContractViolation} unless both values are the same JSON. */
export function checkSame(actual: unknown, expected: unknown, what: string): void {
  const [a, e] = [JSON.stringify(actual), JSON.stringify(expected)];
  check(a === e, `${what}: expected ${shorten(e)}, got ${shorten(a)}`);
}

function shorten(text: string | undefined): string {
  if (text === undefined) return "nothing";
  return text.length <= 400 ? text : `${text.slice(0, 400)}… (${text.length} characters)`;
}

/** Selects the cases for an implementation. Each run has its own environment. */
export function selectCases<Env extends { dispose(): Promise<void> }, Capability extends string>(
  contract: readonly ContractCase<Env, Capability>[],
  missing: Partial<Record<Capability, string>>,
  createEnv: () => Env | Promise<Env>,
): ApplicableCases {
  const cases: ApplicableCases["cases"][number][] = [];
  const skipped: ApplicableCases["skipped"][number][] = [];
  for (const { name, needs, run } of contract) {
    const reason = needs.map((capability) => missing[capability]).find((one) => one !== undefined);
    if (reason !== undefined) {
      skipped.push({ name, reason });
      continue;
    }
    const runCase = async () => {
      const env = await createEnv();
      try {
        await run(env);
      } finally {
        await env.dispose();
      }
    };
    cases.push({ name, run: runCase });
  }
  return { cases, skipped };
}

/** Waits until `condition` holds. Throws a {@link ContractViolation} with `what` after `timeoutMs`. */
export async function waitUntil(
  clock: Clock,
  timeoutMs: number,
  condition: () => boolean,
  what: () => string,
): Promise<void> {
  const deadlineMs = clock.monotonic() + timeoutMs;
  while (!condition()) {
    if (clock.monotonic() >= deadlineMs) throw new ContractViolation(`timeout: ${what()}`);
    await pause(clock, 2);
  }
}

/** Resolves after a delay. */
export function pause(clock: Clock, delayMs: number): Promise<void> {
  return new Promise((resolve) => void clock.after(delayMs, resolve));
}
