import { postgresEngine } from "simurgh/postgres";
import type { NodePart } from "../messages.js";

export default function postgresEnginePart({ url }: { url: string }): NodePart {
  return { options: { pubsub: postgresEngine({ url, createTables: true }) } };
}
