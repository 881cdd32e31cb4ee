import { client, showConnection, showProblem } from "./connection.js";
import { find, make } from "./dom.js";

export function enterLobby(): void {
  const lobby = client.channel("lobby");

  lobby.onStatus(() => {
    showConnection(lobby.status, lobby.reply?.node);
    if (lobby.error?.reason === "outdated page") showProblem(lobby.error);
  });
  lobby.onState(({ tables, results }) => {
    const tableRows = tables.map(({ code, host }) => {
      const link = make("a", `Join ${code}`);
      link.href = `?table=${code}`;
      return make("li", host, link);
    });
    find("tables").replaceChildren(...tableRows);

    const resultRows = results.map(({ winner, loser, isForfeit }) =>
      make("li", `${winner} beat ${loser}${isForfeit ? " by forfeit" : ""}`),
    );
    find("results").replaceChildren(...resultRows);
  });

  const createButton = find("create", HTMLButtonElement);
  createButton.addEventListener("click", async () => {
    createButton.disabled = true;
    await lobby.push("create").then(({ code }) => location.assign(`?table=${code}`), showProblem);
    createButton.disabled = false;
  });

  find("lobby").hidden = false;
  lobby.join().catch(showProblem);
}
