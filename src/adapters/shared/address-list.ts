/** A comma that the next URL follows. */
const BEFORE_URL = /,(?=[\s"']*[a-z]+:\/\/)/i;

/** A setting without the spaces and the pair of quotes around it. `docker --env-file` and `cmd.exe` leave both in a variable. */
export function withoutQuotes(text: string): string {
  return text.trim().replace(/^(["'])\s*(.*?)\s*\1$/s, "$2");
}

/** Splits addresses that are separated by commas. A comma in the credentials of a URL belongs to them. */
export function splitAddresses(list: string): string[] {
  return list.split(BEFORE_URL).flatMap(splitAfterCredentials);
}

/** Splits at most one URL, and the addresses without a scheme that follow it. */
function splitAfterCredentials(text: string): string[] {
  const parts = text.split(",");
  const credentials = /:\/\/(.*@)/s.exec(text)?.[1];
  if (credentials === undefined) return parts;

  const firstCredentials = credentials.slice(0, credentials.indexOf("@") + 1);
  const isRepeated = parts.every((part) => part.includes(firstCredentials));
  if (isRepeated) return parts;

  const hostsStart = text.lastIndexOf("@") + 1;
  const [host, ...otherHosts] = text.slice(hostsStart).split(",");
  return [text.slice(0, hostsStart) + host, ...otherHosts];
}

/** The addresses without user names, passwords and parameters, for a log. A password can contain any character. */
export function withoutCredentials(list: string): string {
  const shown = list.split(BEFORE_URL).map((text) => {
    const scheme = /^[\s"']*([a-z]+:\/\/)/i.exec(text)?.[1] ?? "";
    const hosts = text.replace(/^.*@|^[\s"']*[a-z]+:\/\//is, "");
    return scheme + hosts.replace(/[?#].*|[\s"']+$/s, "");
  });
  return shown.join(",");
}
