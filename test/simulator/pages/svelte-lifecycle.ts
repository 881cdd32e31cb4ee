/** Stands in for the module `svelte`, whose `onMount` needs a compiled component. */

const starts: (() => () => void)[] = [];

export function onMount(start: () => () => void): void {
  starts.push(start);
}

/** Runs the script of a component, and mounts it. Returns the function that unmounts it. */
export function mountSvelte(script: () => void): () => void {
  script();
  const stops = starts.splice(0).map((start) => start());
  return () => {
    for (const stop of stops) stop();
  };
}
