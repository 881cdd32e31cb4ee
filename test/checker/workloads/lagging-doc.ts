import * as Y from "yjs";

/**
 * A document that reports only the first edit of a turn at once. A provider that is destroyed in the same turn saves that edit and loses
 * the others. The checker must notice that.
 */
export class LaggingDoc extends Y.Doc {
  #hasReportedEdit = false;

  override emit: Y.Doc["emit"] = (name, values) => {
    const report = () => super.emit(name, values);
    const isOwnEdit = name === "update" && values[1] === null;

    if (isOwnEdit && this.#hasReportedEdit) {
      queueMicrotask(report);
      return;
    }

    if (isOwnEdit) {
      this.#hasReportedEdit = true;
      queueMicrotask(() => {
        this.#hasReportedEdit = false;
      });
    }
    report();
  };
}
