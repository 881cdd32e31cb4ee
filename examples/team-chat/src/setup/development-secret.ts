/**
 * Without `SIMURGH_SECRET`, each start has a new key, which signs everyone out. In development,
 * a secret in a file signs the tokens instead. It isn't passed on as `SIMURGH_SECRET`, because
 * that would claim the database for this folder.
 */
import { createHmac, randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { chmod, mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";

const secretBytes = 32;

const isProduction = (env: NodeJS.ProcessEnv): boolean => env.NODE_ENV === "production";

/** For `npm start`. Creates the secret in `folder` if it's needed and missing. */
export async function developmentSecret(
  folder: string,
  env: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  if (env.SIMURGH_SECRET || isProduction(env)) return undefined;

  const file = join(folder, "development-secret");
  let secret = existsSync(file) ? await readFile(file) : undefined;

  // A crash can leave an empty file, whose secret anyone could guess.
  if (secret?.length !== secretBytes) {
    secret = randomBytes(secretBytes);
    await mkdir(folder, { recursive: true });
    await writeFile(file, secret, { mode: 0o600 });
  }
  await chmod(file, 0o600);

  // Each database has its own users, so its tokens must not work with another one.
  const database = env.DATABASE_URL ?? "";
  return createHmac("sha256", secret).update(database).digest("base64url");
}

/** For a node: the secret that signs its tokens. */
export function tokenSecret(secretKeyBase: string, env = process.env): string {
  return isProduction(env) ? secretKeyBase : env.DEVELOPMENT_SECRET || secretKeyBase;
}
