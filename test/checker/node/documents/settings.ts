export const IDLE_MS = 1_500;

/** What each document has before it is converted. */
export const OLD_CONTENT = "[old]";
