import { useChannel } from "simurgh/react";
import { client } from "./client.ts";
import { ReloadOffer } from "./layout.tsx";

const choices = ["pizza", "sushi", "tacos"] as const;

export function Poll() {
  const { state, error, push } = useChannel(client, "poll:lunch");
  if (error?.reason === "outdated page") return <ReloadOffer />;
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
