/**
 * The poll of the quickstart. Each client votes every ten seconds.
 *
 * @satisfies {import("phoenix-load").LoadScenario}
 */
const scenario = {
  name: "poll",
  url: process.env.SOCKET_URL ?? "ws://localhost:4000/socket",
  connections: 200,
  duration: "10s",
  topics: { name: "poll:lunch", room: { views: false } },
  publish: {
    event: "vote",
    thinkTime: "10s",
    arrivals: "poisson",
    payload: { choice: "{choice:pizza|sushi|tacos}" },
  },
  assert: ["lost == 0", "publishErrors == 0", "unanswered == 0"],
};
export default scenario;
