/** Updates the examples that pages repeat from the source. Run it after changing an `@example`. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { readExamples, withExamples } from "./lib/doc-examples.mjs";

const examples = readExamples();

for (const folder of ["../docs/", "../docs/reference/"]) {
  const url = new URL(folder, import.meta.url);

  for (const name of readdirSync(url).filter((file) => file.endsWith(".md"))) {
    const page = readFileSync(new URL(name, url), "utf8");
    const updated = withExamples(page, examples);
    if (updated !== page) writeFileSync(new URL(name, url), updated);
  }
}
