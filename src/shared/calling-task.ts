/** Lets the publisher, which runs anywhere, name the final task that is calling it. Only a node with rooms sets `get`. */
export const callingTask: { get: () => string | undefined } = { get: () => undefined };
