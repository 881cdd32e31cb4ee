/** What a user can push. The page shows these messages when a payload is refused. */
import { z } from "zod";
import { userName } from "../setup/sign-in.js";
import { bodyLengthMax, titleLengthMax } from "../shared.js";

function text(lengthMax: number): z.ZodString {
  return (
    z
      .string()
      .trim()
      .min(1, "Enter some text, not only spaces.")
      // PostgreSQL can't store every control character, so this refuses all except `\t`.
      .regex(/^[\t\P{Cc}]*$/u, "The text has an invisible control character. Type it again.")
      // Like an input's `maxLength`, this counts an emoji twice, which `max` doesn't.
      .refine(({ length }) => length <= lengthMax, `Use at most ${lengthMax} characters.`)
  );
}

const body = text(bodyLengthMax);
const inChat = z.object({ chatId: z.uuid() });

export const newMessage = inChat.extend({ id: z.uuid(), body });
export const edit = inChat.extend({ id: z.uuid(), body: body.nullable() });
export const atSeq = inChat.extend({ seq: z.int32() });
export const atVersion = inChat.extend({ version: z.int32() });
export const newChat = inChat.extend({ title: text(titleLengthMax) });
export const member = inChat.extend({ name: userName });
