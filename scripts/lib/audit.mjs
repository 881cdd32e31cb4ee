import { run } from "./run.mjs";

/** @typedef {{ name: string, severity: string, via: readonly (string | { title: string, url: string })[] }} Finding */

/**
 * Requests advisories about the production dependencies. Some registries do not support this.
 *
 * @param {NodeJS.ProcessEnv} [env]
 * @returns {Promise<{ ok: boolean, output: string, skipped?: string }>} `skipped`: why there is no result
 */
export async function auditPackages(env = process.env) {
  const args = ["audit", "--omit=dev", "--omit=peer", "--json", "--loglevel=silent", "--fetch-timeout=30000"];
  const { code, output } = await run("npm", args, { env });
  const report = parse(output);
  if (report?.vulnerabilities !== undefined) {
    /** @type {Finding[]} */
    const findings = Object.values(report.vulnerabilities);
    return { ok: findings.length === 0, output: findings.map(lineOf).join("\n") };
  }
  // An error of the registry is not a failure; an error of npm is.
  const isRegistryError = report?.statusCode !== undefined || /^request to /.test(report?.message);
  if (isRegistryError) return { ok: true, output: "", skipped: report.message };
  return { ok: false, output: `npm ${args.join(" ")} exited with code ${code}:\n${output}` };
}

/** @param {string} text */
function parse(text) {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/** @param {Finding} finding */
function lineOf({ name, severity, via }) {
  const causes = via.map((cause) =>
    typeof cause === "string" ? `by ${cause}` : `${cause.title}, ${cause.url}`,
  );
  return `${name}: ${severity}: ${causes.join("; ")}`;
}
