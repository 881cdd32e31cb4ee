import { Console } from "node:console";
import { randomBytes } from "node:crypto";
import { basename } from "node:path";
import type { Command } from "commander";
import { local } from "../../adapters/memory/local-engine.js";
import { EndpointCore } from "../../endpoint/endpoint.js";
import { SimurghError } from "../../shared/errors.js";
import { lineLogger } from "../../system/logger.js";
import { asJsonOutput, writeErr, writeOut } from "../../system/output.js";
import { appPath } from "../fleet/release.js";
import { loadApp } from "../node/load-app.js";
import { asyncApi } from "../schema/async-api.js";

export function addSchema(program: Command): void {
  program
    .command("schema")
    .summary("describe the channels for clients in other languages")
    .description("Prints an AsyncAPI 3 document of the messages from clients. Does not start the server.")
    .argument("[app]", "the module of the application", "./app.js")
    .action(async (app: string) => {
      // The standard output is for the document alone.
      globalThis.console = new Console(process.stderr);

      const { endpoint } = await loadApp(appPath({ app, folder: process.cwd() }), {
        name: "schema@127.0.0.1",
        pubsub: local(),
        secretKeyBase: randomBytes(48).toString("base64url"),
        supervised: false,
        logger: lineLogger({ level: "warn", write: writeErr }),
      });
      if (!(endpoint instanceof EndpointCore)) {
        const message = "the application must return the endpoint from createEndpoint of this installation";
        throw new SimurghError("app_load_failed", message);
      }

      const onUnknown = (message: string, reason: string) =>
        writeErr(`simurgh: ${message} is described as any value, without JSON Schema: ${reason}\n`);
      const document = asyncApi({ title: basename(app), mounts: endpoint.mounts, onUnknown });
      writeOut(asJsonOutput(`${JSON.stringify(document, null, 2)}\n`));
    });
}
