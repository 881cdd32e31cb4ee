import { nameCharsMax } from "../limits.js";

/** Browsers can disable storage, which then throws. The page also works without it. */
function attempt<T>(work: () => T): T | undefined {
  try {
    return work();
  } catch {
    return undefined;
  }
}

const nameKey = "simurgh-chat:name";
const chatsKey = "simurgh-chat:chats";
const ownKey = "simurgh-chat:own";
/** Maximum number of ids. The oldest are forgotten, and their messages are shown with a name. */
const ownMax = 500;

/** The chosen name. */
export function recallName(): string | undefined {
  return attempt(() => localStorage.getItem(nameKey)?.slice(0, nameCharsMax)) || undefined;
}

/** Stores the chosen name for all tabs. */
export function rememberName(name: string): void {
  attempt(() => localStorage.setItem(nameKey, name));
}

function recallTexts(key: string): string[] {
  const stored: unknown = attempt(() => JSON.parse(sessionStorage.getItem(key) ?? "[]"));
  return Array.isArray(stored) ? stored.filter((text) => typeof text === "string") : [];
}

/** The open chats of this tab. */
export const recallChats = () => recallTexts(chatsKey);

/** Stores the open chats for the next load of this tab. */
export function rememberChats(names: readonly string[]): void {
  attempt(() => sessionStorage.setItem(chatsKey, JSON.stringify(names)));
}

let own = recallTexts(ownKey);

/** Whether this tab has sent a message, also before it was loaded again. */
export const isOwn = (id: string) => own.includes(id);

/** Stores the id of a message of this tab for its next load. */
export function rememberOwn(id: string): void {
  own = [...own, id].slice(-ownMax);
  attempt(() => sessionStorage.setItem(ownKey, JSON.stringify(own)));
}
