import type { ClientBase, Connection, Submittable } from "pg";

type Value = string | Buffer | null;

/** The columns of a row, as text. */
type Row = readonly (string | null)[];

/**
 * Runs a statement, and resolves with its last row. Unlike `client.query`, it does not ask for the names and types of the columns, which
 * are most of a small answer.
 */
export function queryBare(client: ClientBase, text: string, values: Value[]): Promise<Row | undefined> {
  return new Promise((resolve, reject) => {
    client.query(new BareQuery(text, values, (error, row) => (error ? reject(error) : resolve(row))));
  });
}

type Callback = (error: Error | undefined, row?: Row) => void;

/** `pg` calls these methods, as it does those of `pg-cursor`. */
class BareQuery implements Submittable {
  /** `pg` wraps it if the URL sets a timeout. */
  callback: Callback;
  readonly #text: string;
  readonly #values: Value[];
  #row: Row | undefined = undefined;

  constructor(text: string, values: Value[], callback: Callback) {
    this.#text = text;
    this.#values = values;
    this.callback = callback;
  }

  submit(connection: Connection): void {
    connection.stream.cork();
    connection.parse({ name: "", text: this.#text, types: [] }, true);
    connection.bind({ values: this.#values }, true);
    connection.execute({}, true);
    connection.sync();
    connection.stream.uncork();
  }

  handleDataRow({ fields }: { readonly fields: Row }): void {
    this.#row = fields;
  }

  handleCommandComplete(): void {}

  handleError(error: Error): void {
    this.callback(error);
  }

  handleReadyForQuery(): void {
    this.callback(undefined, this.#row);
  }
}
