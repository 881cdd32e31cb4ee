import { appFrames, SimurghError } from "../../shared/errors.js";

export const loadFailed = (message: string, cause?: unknown) =>
  new SimurghError("app_load_failed", message, cause === undefined ? {} : { cause });

export const useListen = `add "await endpoint.listen({ port: 4000 })".
Instead of "endpoint.attach(server)" or "app.listen(…)", pass the request listener: createEndpoint({ http: expressApp, … }).`;

const useTsx = 'Run npm install tsx and set NODE_OPTIONS="--import tsx"';

let isTsxLoaded = /\btsx\b/.test(`${process.execArgv.join(" ")} ${process.env.NODE_OPTIONS}`);

/** After this, errors no longer suggest loading tsx. */
export function noteTsxLoaded(): void {
  isTsxLoaded = true;
}

/** An error of a program that starts: its message, its first place there, and the fix if that is known. */
export const explain = (error: unknown): string => describeError(error) + fixOf(error);

function fixOf(cause: unknown): string {
  const { code, message }: { readonly code?: unknown; readonly message?: unknown } = Object(cause);
  if (code === "EADDRINUSE")
    return `\nNodes cannot share a port that the application opens itself. If the port is for clients, ${useListen}`;
  if (/ outside a module|"cjs" output format/.test(String(message)))
    return "\nMake the package an ES module: npm pkg set type=module";

  // Not the path aliases of tsconfig.json, such as `@/room` or `~/room`.
  const [, missing] = /^Cannot find package '((@\w[^/']*\/)?\w[^']*)'/.exec(String(message)) ?? [];
  if (missing !== undefined) return `\nInstall it: npm install ${missing}`;

  if (isTsxLoaded) return "";
  if (code === "ERR_UNKNOWN_FILE_EXTENSION") return `\n${useTsx}, or use Node 22.18 or newer.`;

  const isTypeScript = /imported from .*\.[cm]?tsx?$/.test(String(message));
  return isTypeScript || code === "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX"
    ? `\n${useTsx}. Node alone doesn't support path aliases, enums, or imports without ".ts".`
    : "";
}

/** An error of the application, and its first place there. */
export function describeError(error: unknown): string {
  const { errors: [first = error] = [] }: { readonly errors?: readonly unknown[] } = Object(error);
  const { message, position }: Partial<BunSyntaxError> = Object(first);
  if (position) return `${message}\n    at ${position.file}:${position.line}:${position.column}`;
  if (!(error instanceof Error)) return String(error);

  // A connection that fails at several addresses has no message of its own.
  return [error.message || message, ...appFrames(error).slice(0, 1)].join("\n");
}

/** It has no stack. */
interface BunSyntaxError {
  readonly message: string;
  readonly position: { readonly file: string; readonly line: number; readonly column: number };
}
