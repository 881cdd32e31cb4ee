/** The names under which a store has the last tasks of ended rooms. */

export const LAST_TASKS_PREFIX = "phx_last:";

/** `endTag`: the tag of the commit that has ended the room. */
export function finalTasksName(topic: string, endTag: string): string {
  return `${LAST_TASKS_PREFIX}${endTag}:${topic}`;
}

/** The topic of the ended room. Undefined if `name` is no room of last tasks. */
export function endedTopicOf(name: string): string | undefined {
  const endTag = endTagOf(name);
  return endTag === undefined ? undefined : name.slice(finalTasksName("", endTag).length);
}

export function endTagOf(name: string): string | undefined {
  return name.startsWith(LAST_TASKS_PREFIX) ? name.split(":", 2)[1] : undefined;
}
