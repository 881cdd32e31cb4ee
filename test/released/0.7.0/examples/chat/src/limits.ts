/** Limits and names that the server and the page share. */

/** Maximum length of a message, in code points. */
export const bodyCharsMax = 4_000;
/** Maximum length of a name, in code points. */
export const nameCharsMax = 40;
/** Maximum length of a chat's name, which follows `room:` in its topic. */
export const chatCharsMax = 100;

/** The prefix of the topics of chats. The name is from Phoenix's guide: a chat has no state, so it is not a room. */
export const topicPrefix = "room:";

/** The path to sign in as a guest: a POST of `{name?, token?}`. */
export const signInPath = "/session";

/** Counts code points, not UTF-16 units. */
export function countChars(text: string): number {
  let count = 0;
  for (const _char of text) count++;
  return count;
}
