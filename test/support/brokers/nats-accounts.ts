/** Accounts as a hosted NATS has them. Limits for each number of replicas exist only in the token of an account. */

import { nkeys } from "@nats-io/transport-node";

type KeyPair = ReturnType<typeof nkeys.createUser>;

const base64 = (data: string | Uint8Array) => Buffer.from(data).toString("base64url");

function tokenOf(subject: KeyPair, issuer: KeyPair, nats: object): string {
  const header = { typ: "JWT", alg: "ed25519-nkey" };
  const claims = { sub: subject.getPublicKey(), iss: issuer.getPublicKey(), nats: { ...nats, version: 2 } };
  const signed = [header, claims].map((part) => base64(JSON.stringify(part))).join(".");

  return `${signed}.${base64(issuer.sign(Buffer.from(signed)))}`;
}

/** The lines for the configuration of a server, and a user of the account. `tiers`: limits by `R1` and `R3`. */
export function hostedAccount(tiers: Readonly<Record<string, object>>) {
  const [operator, system, account] = [nkeys.createOperator(), nkeys.createAccount(), nkeys.createAccount()];
  const user = nkeys.createUser();

  const noLimits = { subs: -1, data: -1, payload: -1 };
  const limits = { ...noLimits, conn: -1, tiered_limits: tiers };
  const config = `
    operator: ${tokenOf(operator, operator, { type: "operator" })}
    system_account: ${system.getPublicKey()}
    resolver: MEMORY
    resolver_preload: {
      ${system.getPublicKey()}: ${tokenOf(system, operator, { type: "account", limits: noLimits })}
      ${account.getPublicKey()}: ${tokenOf(account, operator, { type: "account", limits })}
    }`;

  return { config, token: tokenOf(user, account, { type: "user", ...noLimits }), seed: user.getSeed() };
}
