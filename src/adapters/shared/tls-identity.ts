import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";

/**
 * TLS options for a server at an IP address. Clusters often report their servers so, but certificates have names. So the certificate
 * must be valid for the address or for one of the configured names.
 */
export function tlsIdentity(address: string, names: readonly string[]) {
  const accepted = [address, ...names.filter((name) => isIP(name) === 0)];
  const [, servername] = accepted;
  return {
    // Without a name, Node would check the certificate for `localhost`.
    host: address,
    ...(servername === undefined ? {} : { servername }),
    checkServerIdentity: (_host: string, certificate: PeerCertificate): Error | undefined => {
      const faults = accepted.map((name) => checkServerIdentity(name, certificate));
      return faults.includes(undefined) ? undefined : faults[0];
    },
  };
}
