/** Windows is supported for development. Each part that differs there keeps the difference in one small function. */
export const isWindows = process.platform === "win32";

/**
 * Options of `spawn` for a child that must not get the Ctrl-C of this terminal. On Windows it gets a hidden console of its own, and
 * ends with this process. A detached child would have no console, so each program that it starts would open a window.
 */
export const apartFromTerminal = isWindows ? { windowsHide: true } : { detached: true };
