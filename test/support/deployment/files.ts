import { readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import type { Model, TypeMeta } from "@kubernetes-models/base";
import { parseAllDocuments } from "yaml";

const root = fileURLToPath(new URL("../../..", import.meta.url));

/** The text of a file under `deploy`. */
export const deployText = (path: string): string => readFileSync(`${root}deploy/${path}`, "utf8");

/** Paths of all files under `deploy`. */
export const deployFiles = (): string[] =>
  readdirSync(`${root}deploy`, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => `${entry.parentPath}/${entry.name}`.slice(`${root}deploy/`.length))
    .sort();

/** The documents of a YAML text. Throws for invalid YAML and duplicate keys. */
export function readYaml(text: string): unknown[] {
  return parseAllDocuments(text, { strict: true, uniqueKeys: true }).map((document) => {
    const [error] = [...document.errors, ...document.warnings];
    if (error !== undefined) throw error;
    return document.toJS();
  });
}

/** The checked part of docker-compose.yml. */
interface Compose {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly command?: readonly string[];
        readonly environment?: Readonly<Record<string, string | number>>;
        readonly networks?: readonly string[];
        readonly ports?: readonly string[];
        readonly stop_grace_period?: string;
        readonly ulimits?: { readonly nofile: number };
        readonly build?: { readonly context: string; readonly dockerfile: string };
      }
    >
  >;
}

const [composeFile] = readYaml(deployText("docker-compose.yml"));
// test/tidy/deployment-schemas.slow.test.ts checks the file with its schema.
export const compose = composeFile as Compose;

/** A Kubernetes object. */
export interface Manifest extends TypeMeta {
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

/** The Kubernetes objects of a YAML text. */
export function readManifests(text: string): Manifest[] {
  return readYaml(text).map((value) => {
    // The next lines check the type.
    const manifest = value as Manifest;
    const { apiVersion, kind, metadata } = manifest;
    if (typeof apiVersion !== "string" || typeof kind !== "string" || typeof metadata?.name !== "string") {
      throw new Error(`not a Kubernetes object: ${JSON.stringify(value)}`);
    }
    return manifest;
  });
}

/** Files with Kubernetes objects. */
export const manifestFiles = (): string[] =>
  deployFiles().filter(
    (path) => /^kubernetes\/.*\.yaml$/.test(path) && !path.endsWith("/kustomization.yaml"),
  );

/** The object of a kind and name in the files. */
export function manifest<T extends TypeMeta>(kind: string, name: string, file: string): T {
  const found = readManifests(deployText(`kubernetes/${file}`)).find(
    (one) => one.kind === kind && one.metadata.name === name,
  );
  if (found === undefined) throw new Error(`no ${kind} ${name} in ${file}`);
  // test/tidy/deployment-schemas.slow.test.ts checks each object with the schema of its kind.
  return found as unknown as T;
}

/** The module with the schema of an object's kind. */
export function moduleOf({ apiVersion, kind }: TypeMeta): string {
  const [group = ""] = apiVersion.split("/");
  const packages: Readonly<Record<string, string>> = {
    "keda.sh": "@kubernetes-models/keda",
    "monitoring.coreos.com": "@kubernetes-models/prometheus-operator",
  };
  return `${packages[group] ?? "kubernetes-models"}/${apiVersion}/${kind}`;
}

/** The error of the schema of an object's kind, or undefined if the object is valid. */
export async function whyInvalid(object: TypeMeta): Promise<string | undefined> {
  // Each module exports the class of its kind. The next lines check this.
  const module = (await import(moduleOf(object))) as Record<string, new (data: TypeMeta) => Model<TypeMeta>>;
  const Kind = module[object.kind];
  if (Kind === undefined) return `no kind ${object.kind}`;
  try {
    new Kind(object).validate();
    return undefined;
  } catch (error) {
    return String(error);
  }
}
