import { readFileSync } from "node:fs";
import { Ajv } from "ajv";
import { expect } from "vitest";
import { parse } from "yaml";

interface Content {
  readonly "application/json": { readonly schema: object };
}
interface Response {
  readonly $ref?: string;
  readonly content?: Content;
}
interface Operation {
  readonly operationId: string;
  readonly requestBody?: { readonly content: Content };
  readonly responses: Readonly<Record<string, Response>>;
}
interface ApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components: { readonly responses: Readonly<Record<string, Response>> };
}

/** A request to the HTTP API and its response. */
export interface Exchange {
  readonly method: string;
  /** Below `/api/`. */
  readonly path: string;
  readonly sent: unknown;
  readonly status: number;
  readonly received: unknown;
}

/** The OpenAPI document of the HTTP API. */
export const apiDocument: ApiDocument = parse(
  readFileSync(new URL("../../../docs/http-api.yaml", import.meta.url), "utf8"),
);
const ajv = new Ajv({ strict: false, validateFormats: false }).addSchema(apiDocument, "api");

/** Checks a value. The references of the schema are those of the document. */
function expectValid({ schema }: Content["application/json"], value: unknown): void {
  // The schema is compiled separately, so its references need the id of the document.
  const text = JSON.stringify(schema).replaceAll('"#/components', '"api#/components');
  ajv.validate(JSON.parse(text), value);
  expect(ajv.errors, JSON.stringify(value)).toBeNull();
}

export const actionOf = (path: string) => /^\/?((?:rooms\/)?[^/?]*)/.exec(path)?.[1];

/** Fails if a response, or the body of a successful request, does not match the document. */
export function expectDocumented({ method, path, sent, status, received }: Exchange): void {
  const operations = Object.entries(apiDocument.paths).find(
    ([known]) => actionOf(known) === actionOf(path),
  )?.[1];
  const operation = operations?.[method.toLowerCase()];
  const { Error: failure = {} } = apiDocument.components.responses;
  if (operation === undefined) expect(status).toBe(operations === undefined ? 404 : 405);
  const found = operation?.responses[status] ?? failure;
  const response = apiDocument.components.responses[found.$ref?.split("/").at(-1) ?? ""] ?? found;
  if (response === failure) expect(status).toBeGreaterThanOrEqual(400);
  if (response.content === undefined) expect(received).toBeUndefined();
  else expectValid(response.content["application/json"], received);
  if (status < 400 && operation?.requestBody?.content["application/json"] !== undefined) {
    expectValid(operation.requestBody.content["application/json"], sent);
  }
}
