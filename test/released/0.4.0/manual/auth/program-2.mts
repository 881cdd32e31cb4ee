import { jwt } from "simurgh/jwt";

export const verifier = jwt({
  issuer: "https://id.example.com/",
  jwksUrl: "https://id.example.com/keys",
  audience: "chat",
});
