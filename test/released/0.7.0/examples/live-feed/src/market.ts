/** A simulated market. Its prices depend only on the time, so all nodes agree. */

export type Tick = { symbol: string; price: number; atMs: number };

const SYMBOLS = 20;

/** One price changes in each step. */
const STEP_MS = 5;

function tickOf(step: number): Tick {
  const index = step % SYMBOLS;
  const atMs = step * STEP_MS;
  const price = 100 + 10 * index + 8 * Math.sin(atMs / 9_000 + index) + Math.sin(atMs / 400 + 3 * index);

  return { symbol: `Fund ${String.fromCharCode(65 + index)}`, price: Number(price.toFixed(2)), atMs };
}

/** Calls `onTick` at once for each symbol, and then for each change. */
export function followMarket(onTick: (tick: Tick) => void): void {
  let nextStep = 0;

  const catchUp = (): void => {
    const lastStep = Math.floor(Date.now() / STEP_MS);
    nextStep = Math.max(nextStep, lastStep - SYMBOLS + 1);
    while (nextStep <= lastStep) onTick(tickOf(nextStep++));
  };

  catchUp();
  setInterval(catchUp, STEP_MS).unref();
}
