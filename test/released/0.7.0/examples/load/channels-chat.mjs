/**
 * The chat of the manual's page "Channels", in topics of 20 clients. Each client says something every ten seconds.
 *
 * @satisfies {import("phoenix-load").LoadScenario}
 */
const scenario = {
  name: "chat of the manual",
  url: process.env.SOCKET_URL ?? "ws://localhost:4000/socket",
  connections: 200,
  duration: "10s",
  params: { name: "user {client}" },
  topics: { name: "chat:{n}", clientsPerTopic: 20 },
  publish: {
    event: "say",
    thinkTime: "10s",
    arrivals: "poisson",
    payload: { body: "{text:5..120} {stamp}" },
  },
  assert: ["lost == 0", "publishErrors == 0"],
};
export default scenario;
