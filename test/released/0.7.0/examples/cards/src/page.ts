import { name, showProblem } from "./connection.js";
import { find } from "./dom.js";
import { enterLobby } from "./lobby-screen.js";
import { sitDown } from "./table-screen.js";

find("name").textContent = name;

// The code is in the address, so a reload returns to the table.
const code = new URLSearchParams(location.search).get("table")?.trim().toUpperCase();

if (code) {
  sitDown(code).catch((refusal) => {
    history.replaceState(null, "", location.pathname);
    showProblem(refusal);
    enterLobby();
  });
} else {
  enterLobby();
}
