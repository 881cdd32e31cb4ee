// greeting.test.tsx
// @vitest-environment happy-dom
import { createRoot } from "react-dom/client";
import { channel, createEndpoint, socket } from "simurgh";
import { type Client, connect } from "simurgh/client";
import { useChannel } from "simurgh/react";
import { webSocketTo } from "simurgh/testing";
import { expect, test } from "vitest";

const lobby = channel().join(() => ({ greeting: "Welcome!" }));
const app = socket().channel("lobby", lobby);

function Greeting({ client }: { client: Client<typeof app> }) {
  return <p>{useChannel(client, "lobby").reply?.greeting}</p>;
}

test("the component shows the greeting", async () => {
  const endpoint = createEndpoint({ sockets: { "/socket": app } });
  const client = connect<typeof app>("/socket", { transport: webSocketTo(endpoint) });

  createRoot(document.body).render(<Greeting client={client} />);
  await expect.poll(() => document.body.textContent).toBe("Welcome!");

  client.disconnect();
  await endpoint.stop();
});
