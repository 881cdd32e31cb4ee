/** A minimal sign-in, to replace with your own. The first sign-in creates the account. */
import { randomUUID, scrypt, timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import { promisify } from "node:util";
import { z } from "zod";
import { db } from "./database.js";

const formBytesMax = 4_096;

export const userName = z
  .string()
  .trim()
  .toLowerCase()
  .regex(/^[a-z0-9]{1,20}$/, "Enter a name of up to 20 letters (a to z) and digits.");
const password = z.string().min(8, "Enter a password of at least 8 characters.");
const form = z.object({ name: userName, password });

type Result = { user: string; accountId: string } | { problem: string };

const hashOf = promisify<string, string, number, Buffer>(scrypt);

/** Returns the user if the posted form has the right password. */
export async function signIn(request: IncomingMessage): Promise<Result> {
  const bytes = Number(request.headers["content-length"] ?? Infinity);
  if (bytes > formBytesMax) return { problem: "Enter a shorter name or password." };

  const { data, error } = form.safeParse(
    Object.fromEntries(new URLSearchParams(await text(request))),
  );
  if (error) return { problem: error.issues.map(({ message }) => message).join(" ") };

  const newSalt = randomUUID();
  const newHash = await hashOf(data.password, newSalt, 32);
  const { rows } = await db.query<{ id: string; salt: string; hash: string }>(
    `insert into users (name, salt, password_hash) values ($1, $2, $3)
     on conflict (name) do update set name = users.name
     returning account_id as id, salt, password_hash as hash`,
    [data.name, newSalt, newHash.toString("hex")],
  );
  const [account] = rows;
  if (!account) throw new Error("no account was returned");

  const hash = await hashOf(data.password, account.salt, 32);
  if (timingSafeEqual(hash, Buffer.from(account.hash, "hex")))
    return { user: data.name, accountId: account.id };
  return { problem: "That password is wrong. Try again, or choose another name." };
}
