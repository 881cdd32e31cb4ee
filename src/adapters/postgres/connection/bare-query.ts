import type { ClientBase, Connection, Submittable } from "pg";

export interface BareStatement {
  /** The server keeps a statement that has a name. Each name MUST have only one text. */
  readonly name?: string | undefined;
  readonly text: string;
  readonly values: (string | Buffer | null)[];
}

/** The columns of a row, as text. */
export type Columns = readonly (string | null)[];

/** The names that each connection has prepared. */
const preparedNames = new WeakMap<Connection, Set<string>>();

/**
 * Runs statements in one transaction and one round trip, and resolves with the rows of all. `client.query` can do that only without
 * values. It also asks for the names and types of the columns, which are most of a small answer.
 */
export function queryBare(client: ClientBase, statements: readonly BareStatement[]): Promise<Columns[]> {
  return new Promise((resolve, reject) => {
    client.query(new BareQuery(statements, (error, rows = []) => (error ? reject(error) : resolve(rows))));
  });
}

type Callback = (error: Error | undefined, rows?: Columns[]) => void;

/** `pg` calls these methods, as it does those of `pg-cursor`. */
class BareQuery implements Submittable {
  /** `pg` wraps it for its timeout. */
  callback: Callback;
  readonly #statements: readonly BareStatement[];
  readonly #rows: Columns[] = [];

  constructor(statements: readonly BareStatement[], callback: Callback) {
    this.#statements = statements;
    this.callback = callback;
  }

  submit(connection: Connection): void {
    const prepared = preparedNames.get(connection);

    connection.stream.cork();
    for (const { name = "", text, values } of this.#statements) {
      if (!prepared?.has(name)) {
        // An earlier query may have prepared it, and failed afterwards.
        if (name !== "") connection.close({ type: "S", name }, true);
        connection.parse({ name, text, types: [] }, true);
      }
      connection.bind({ statement: name, values }, true);
      connection.execute({}, true);
    }
    connection.sync();
    connection.stream.uncork();
  }

  handleDataRow({ fields }: { readonly fields: Columns }): void {
    this.#rows.push(fields);
  }

  handleCommandComplete(): void {}

  handleError(error: Error): void {
    this.callback(error);
  }

  /** `pg` does not call it after an error of the server. */
  handleReadyForQuery(connection: Connection): void {
    const prepared = preparedNames.get(connection) ?? new Set();
    for (const { name } of this.#statements) if (name !== undefined) prepared.add(name);
    preparedNames.set(connection, prepared);

    this.callback(undefined, this.#rows);
  }
}
