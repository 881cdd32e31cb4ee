import { useChannel } from "simurgh/react";
import { client } from "./client.js";

export function Likes({ id }: { id: string }) {
  const { state, error, push } = useChannel(client, `post:${id}`);
  if (error) return <p>{error.reason}</p>;

  return <button onClick={() => push("like")}>{state?.likes} likes</button>;
}
