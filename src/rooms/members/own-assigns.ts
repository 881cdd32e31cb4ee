import { toJson } from "../../channels/delivery/payload.js";
import type { Member } from "../room-types.js";
import { deepFreeze, isContainer, isPlainObject } from "../state/plain-json.js";

/** A member as one of its connections sees itself: with a JSON copy of that connection's assigns. The same object if it has those. */
export function withOwnAssigns(member: Member, assigns: object): Member {
  // Each view of each commit gets here, and comparing is much faster than copying.
  if (equalsJson(assigns, member.assigns)) return member;

  const copy: object = JSON.parse(textOf(assigns));
  return equalsJson(copy, member.assigns) ? member : deepFreeze({ ...member, assigns: copy });
}

/** False for a value that is not plain JSON. */
function equalsJson(value: unknown, json: unknown): boolean {
  if (!isContainer(value) || !isContainer(json)) return value === json;

  const isSameKind = Array.isArray(json) ? Array.isArray(value) : isPlainObject(value);
  if (!isSameKind) return false;

  const keys = Object.keys(json);
  if (keys.length !== Object.keys(value).length) return false;
  return keys.every((key) => equalsJson(Reflect.get(value, key), Reflect.get(json, key)));
}

/** A view can't refuse, and gets the assigns themselves too. */
const AS_JSON_WRITES_IT = { onLoss(): void {} };

/** After the join, a handler may add what JSON cannot write, such as a timer. The copy lacks those fields. */
function textOf(assigns: object): string {
  try {
    return toJson(assigns, AS_JSON_WRITES_IT);
  } catch {
    return toJson(
      Object.fromEntries(Object.entries(assigns).filter(([, value]) => isWritable(value))),
      AS_JSON_WRITES_IT,
    );
  }
}

function isWritable(value: unknown): boolean {
  try {
    toJson(value, AS_JSON_WRITES_IT);
    return true;
  } catch {
    return false;
  }
}
