import { useChannel } from "simurgh/react";
import { client } from "./client.ts";

const choices = ["pizza", "sushi", "tacos"] as const;

export function Poll() {
  const { state, push } = useChannel(client, "poll:lunch");
  if (!state) return null;

  return (
    <section className="poll">
      <h2>What's for lunch?</h2>
      {choices.map((choice) => (
        <button key={choice} type="button" onClick={() => push("vote", { choice })}>
          {choice} <b>{state[choice]}</b>
        </button>
      ))}
    </section>
  );
}
