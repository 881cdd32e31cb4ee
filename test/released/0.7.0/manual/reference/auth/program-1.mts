import { socket } from "simurgh";
import { jwt } from "simurgh/jwt";

const verifier = jwt({ secret: process.env.SECRET_KEY_BASE ?? "" });

const app = socket({
  auth: {
    verifier,
    permissions: (token) => (topic) => {
      const isOwnTeam = topic === `team:${token?.claims.team}`;
      return isOwnTeam ? ["join", "push"] : [];
    },
  },
});
