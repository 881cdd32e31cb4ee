import { createEndpoint } from "simurgh";
import { jwt } from "simurgh/jwt"; // npm install jose
import { app } from "./socket.js";

const verifier = jwt({
  jwksUrl: "https://id.example.com/keys",
  issuer: "https://id.example.com/",
  audience: "chat",
});

const endpoint = createEndpoint({
  sockets: { "/socket": app },
  api: {
    path: "/api", // POST /api/broadcast, and so on
    authorize: async (bearer) => {
      const checked = await verifier.verify(bearer);
      if (!checked.ok || checked.token.subject === undefined) return undefined;

      const { token } = checked;
      return {
        token,
        actions: ["broadcast", "history"],
        topics: (topic) => topic === `user:${token.subject}`,
        events: ["note"],
      };
    },
  },
});
await endpoint.listen({ port: 4000 });
