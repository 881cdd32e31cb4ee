/**
 * The board of the tutorial. Each client signs in, and moves a note every two seconds.
 *
 * Set the address with SOCKET_URL, because `--url` does not apply to the requests that this file makes.
 */
import { connect } from "simurgh/client";
import { WebSocket } from "ws";

const url = process.env.SOCKET_URL ?? "ws://localhost:4000/socket";
/** Any further clients share the names of these users. */
const users = 1_000;
const notes = 20;

/** @param {string} name */
async function signIn(name) {
  const address = new URL(`/session?name=${name}`, url.replace(/^ws/, "http"));
  const response = await fetch(address).catch((cause) => {
    throw new Error(`${address.origin} does not answer: start the board, or set SOCKET_URL`, { cause });
  });
  if (!response.ok) throw new Error(`sign-in at ${address} failed: HTTP ${response.status}`);

  return response.text();
}

/** Returns the ids of the notes to move. Adding notes throughout would make each run slower than the one before. */
async function prepareNotes() {
  const client = connect(url, { token: () => signIn("author"), transport: WebSocket });
  const board = client.channel("board");
  const ids = () => Object.keys(Object(board.state).notes);

  try {
    await new Promise((resolve, reject) => {
      board.join().then(resolve, reject);
      setTimeout(
        () => reject(new Error(`cannot join the board at ${url}: check SOCKET_URL`)),
        10_000,
      ).unref();
    });
    for (let n = ids().length; n < notes; n++) await board.push("add", { text: `Note ${n}`, x: 0, y: 0 });
    return ids().slice(0, notes);
  } finally {
    client.disconnect();
  }
}

const tokens = [];
for (let n = 0; n < users; n++) tokens.push(await signIn(`user-${n}`));
const ids = await prepareNotes();

/** @satisfies {import("phoenix-load").LoadScenario} */
const scenario = {
  name: "board",
  url,
  connections: 50,
  ramp: 100,
  // In a shorter run, the warm-up of a new node decides the p99.
  duration: "30s",
  tokens,
  authToken: "{token}",
  topics: { name: "board", room: { views: false } },
  publish: {
    event: "move",
    thinkTime: "2s",
    arrivals: "poisson",
    payload: { id: `{choice:${ids.join("|")}}`, x: "{number:0..1200}", y: "{number:0..800}" },
  },
  assert: ["lost == 0", "publishErrors == 0"],
};
export default scenario;
