import { type ReactNode, useState } from "react";
import { explain } from "../explain.js";

type Props = {
  /** Gets the values by the names of their inputs. */
  onSubmit(values: Record<string, string>): unknown;
  onEscape?(): void;
  children: ReactNode;
};

function reveal(element: HTMLElement | null): void {
  element?.scrollIntoView({ block: "nearest" });
}

/** A form that clears itself if `onSubmit` succeeds, and otherwise says why it failed. */
export function Form({ onSubmit, onEscape, children }: Props): ReactNode {
  const [problem, setProblem] = useState<string>();

  async function submit(form: HTMLFormElement): Promise<void> {
    if (form.ariaBusy === "true") return;

    const values = [...new FormData(form)].map(([name, value]) => [name, String(value)]);
    setProblem(undefined);
    form.ariaBusy = "true";

    try {
      await onSubmit(Object.fromEntries(values));
      form.reset();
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
