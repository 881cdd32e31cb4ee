import { type ReactNode, useState } from "react";
import { explain } from "../explain.js";

type Props<Result> = {
  /** Gets the values by the names of their inputs. */
  onSubmit(values: Record<string, string>): Result | Promise<Result>;
  /** Follows a success, unless the user has closed the form or typed in it since. */
  onDone?(result: Result): void;
  onEscape?(): void;
  children: ReactNode;
};

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

function valuesOf(form: HTMLFormElement): Record<string, string> {
  return Object.fromEntries(
    [...new FormData(form)].map(([name, value]) => [name, String(value)]),
  );
}

/** A form that clears itself if `onSubmit` succeeds, and otherwise says why it failed. */
export function Form<Result>({
  onSubmit,
  onDone,
  onEscape,
  children,
}: Props<Result>): ReactNode {
  const [problem, setProblem] = useState<string>();

  async function submit(form: HTMLFormElement): Promise<void> {
    if (form.ariaBusy === "true") return;

    const values = valuesOf(form);
    setProblem(undefined);
    form.ariaBusy = "true";

    try {
      const result = await onSubmit(values);
      const isUnchanged = JSON.stringify(valuesOf(form)) === JSON.stringify(values);

      if (form.isConnected && isUnchanged) {
        form.reset();
        onDone?.(result);
      }
    } catch (cause) {
      setProblem(explain(cause));
    }
    form.ariaBusy = "false";
  }

  return (
    <form
      onSubmit={(event) => {
        event.preventDefault();
        submit(event.currentTarget);
      }}
      onKeyDown={({ key, nativeEvent }) => {
        // While an input method is composing, Escape only closes its suggestions.
        if (key === "Escape" && !nativeEvent.isComposing) onEscape?.();
      }}
    >
      {children}
      {problem && (
        <p ref={reveal} role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
