import { phoenixToken, phoenixTokenVerifier } from "simurgh";

const secret = process.env.SECRET_KEY_BASE ?? "";
const tokens = phoenixToken({ secret, salt: "user auth" });
const token = tokens.sign("user-42");

const checked = tokens.verify(token, { maxAgeSeconds: 1_209_600 });
if (checked.ok) console.log(checked.data, new Date(checked.expiresAtMs));
else console.log(checked.reason); // "missing", "invalid", "expired" or "not_yet_valid"

// For `auth` of a socket.
const verifier = phoenixTokenVerifier({ tokens, maxAgeSeconds: 1_209_600 });
