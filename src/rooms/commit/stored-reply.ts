import { Refusal } from "../../channels/delivery/refusal.js";
import type { Json } from "../../shared/json.js";
import { Reply } from "../../shared/result.js";
import type { StoredReply } from "../record.js";

export function toStored(id: string, reply: Reply): StoredReply {
  // The working copy, the schema check and `failures` give only JSON.
  const response = reply.response as Json | undefined;

  if (response === undefined) return [id, reply.status];
  return reply instanceof Refusal ? [id, reply.status, response, true] : [id, reply.status, response];
}

export function fromStored([, status, response, isRefusal]: StoredReply): Reply {
  if (!isRefusal) return new Reply(status, response);

  const { reason, ...details } = Object(response);
  return new Refusal(reason, details);
}

/** Maximum characters of the message of a schema's issue, and of each key in its path. Both can quote the payload. */
export const ISSUE_LENGTH_MAX = 200;
const PATH_STEPS_MAX = 10;

interface Issue {
  readonly message: string;
  readonly path: readonly (string | number)[];
}

/** The refusal of a schema, at a size that does not depend on the payload. */
export function shortened({ response }: Reply): Reply {
  const { reason, issues }: { reason: string; issues: readonly Issue[] } = Object(response);
  const cut = (text: string): string => text.slice(0, ISSUE_LENGTH_MAX).toWellFormed();

  return new Refusal(reason, {
    issues: issues.map(({ message, path }) => ({
      message: cut(message),
      path: path.slice(0, PATH_STEPS_MAX).map((key) => (typeof key === "string" ? cut(key) : key)),
    })),
  });
}
