// player.ts
import { type Client, connect } from "simurgh/client";
import type { App } from "./server.js";

/** After a reload, this can be called before `enterLobby` returns. */
type OnReady = (gameId: string, client: Client<App>) => void;

export async function enterLobby(name: string, onReady: OnReady) {
  const client = connect<App>("ws://localhost:4000/socket", { params: { name } });
  const lobby = client.channel("lobby");

  let startedId = "";
  lobby.onState(({ yours }) => {
    if (yours?.status !== "ready" || yours.gameId === startedId) return;

    startedId = yours.gameId;
    onReady(startedId, client);
  });
  await lobby.join();

  return { client, lobby };
}
