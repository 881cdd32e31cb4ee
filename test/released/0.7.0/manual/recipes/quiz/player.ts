// player.ts
import { connect } from "simurgh/client";
import type { App } from "./server.js";

export async function play(game: string, name: string) {
  const client = connect<App>("ws://localhost:4000/socket", { params: { name } });
  const quiz = client.channel(`quiz:${game}`);

  await quiz.join();

  /** Call this when the countdown mounts. Returns a function that gives the seconds remaining. */
  async function startCountdown() {
    const { now } = await quiz.push("time");
    const clockOffsetMs = now - Date.now();

    return () => {
      if (!quiz.state?.question) return 0;

      const leftMs = quiz.state.endsAt - (Date.now() + clockOffsetMs);
      return Math.max(0, Math.ceil(leftMs / 1_000));
    };
  }

  return { quiz, startCountdown };
}
