import { type BlockList, isIP } from "node:net";

const IPV6_GROUPS = 8;

const familyOf = (address: string) => (isIP(address) === 4 ? "ipv4" : "ipv6");

/** Adds an address or a range such as `10.0.0.0/8`. Returns false if the text is neither. */
export function addRange(list: BlockList, text: string): boolean {
  const [address = "", prefix, surplus] = text.split("/");
  if (isIP(address) === 0 || surplus !== undefined) return false;
  if (prefix !== undefined && !/^\d{1,3}$/.test(prefix)) return false;

  const bitsMax = isIP(address) === 4 ? 32 : 128;
  const bits = prefix === undefined ? bitsMax : Number(prefix);
  if (bits > bitsMax) return false;

  list.addSubnet(address, bits, familyOf(address));
  return true;
}

/**
 * Returns the address of the client. If the peer is a trusted proxy, that is the last address in `x-forwarded-for` that
 * does not belong to a trusted proxy. Returns undefined if the peer has no address.
 */
export function clientAddress(
  peer: string,
  forwardedFor: string | undefined,
  trusted: BlockList,
): string | undefined {
  const hops = forwardedFor?.split(",") ?? [];
  const previousHop = () => parse(withoutPort(hops.pop()?.trim() ?? ""));

  // A proxy that connects through a Unix socket has no address.
  let client = peer === "" ? previousHop() : parse(peer);
  while (client !== undefined && trusted.check(client, familyOf(client))) {
    const before = previousHop();
    if (before === undefined) return client;
    client = before;
  }
  return client;
}

/** Removes the zone of an IPv6 address, and the prefix of an IPv4-mapped one. */
function parse(text: string): string | undefined {
  const address = text.replace(/%.*$/, "").replace(/^::ffff:(?=[\d.]+$)/i, "");
  return isIP(address) === 0 ? undefined : address;
}

/** Some proxies add a port: `1.2.3.4:5678` or `[2001:db8::1]:5678`. */
function withoutPort(text: string): string {
  return /^\[([^\]]*)\]/.exec(text)?.[1] ?? text.replace(/^([^:]*):\d+$/, "$1");
}

/** Returns the key that connections are counted by: the IPv4 address or the /64 network that an IPv6 client has. */
export function addressKey(address: string): string {
  if (isIP(address) === 4) return address;

  // A URL has the address in its normal form, in which `::` stands for the longest run of zeros.
  const normal = new URL(`http://[${address}]`).hostname.slice(1, -1);
  const [head = [], tail = []] = normal.split("::").map((half) => (half === "" ? [] : half.split(":")));
  const zeros = Array<string>(IPV6_GROUPS - head.length - tail.length).fill("0");
  const network = [...head, ...zeros, ...tail].slice(0, IPV6_GROUPS / 2);
  return `${network.join(":")}::/64`;
}
