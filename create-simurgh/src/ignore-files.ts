/** These files aren't in the template, because npm doesn't publish a file named `.gitignore`. */

import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const generated = ["node_modules/", "dist/", ".simurgh/", "rooms.jsonl"];

/** Unlike git, Docker matches a plain name only in the top folder. */
const secrets = {
  ".gitignore": [".env", ".env.*"],
  ".dockerignore": ["**/.env", "**/.env.*", ".git"],
};

/** Keeps secrets out of the repository and the image. An existing file is left alone. Returns a warning for each that may expose them. */
export function writeIgnoreFiles(folder: string): string[] {
  const warnings: string[] = [];

  for (const [name, patterns] of Object.entries(secrets)) {
    const path = join(folder, name);
    if (!existsSync(path)) writeFileSync(path, `${[...generated, ...patterns].join("\n")}\n`);

    const lines = readFileSync(path, "utf8")
      .split("\n")
      .map((line) => line.trim());
    const missing = patterns.filter((pattern) => !lines.includes(pattern));
    if (missing.length > 0)
      warnings.push(
        `kept your ${name}. To protect your secrets, make sure it excludes ${missing.join(", ")}`,
      );
  }
  return warnings;
}
