/** Fields of a log line. MUST NOT contain secrets. */
export type LogFields = { readonly [key: string]: string | number | boolean | null | undefined };

/**
 * Receives log lines. `console` and the loggers of pino, Fastify, winston and bunyan can be used. Exceptions of a logger are
 * caught. A logger that writes synchronously, such as `console` on a terminal, blocks the node.
 */
export interface Logger {
  debug(message: string, fields?: LogFields): void;
  info(message: string, fields?: LogFields): void;
  warn(message: string, fields?: LogFields): void;
  error(message: string, fields?: LogFields): void;
}
