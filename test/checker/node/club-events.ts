/** What the rooms of `parts/club.ts` tell their clients. */

/** The option `afterMs`. Together with the lease of a node, it outlasts each suspension. */
export const LEAVE_AFTER_MS = 8_000;

export const CLUB_TOPIC = "club:main";

/** A run of `enter`, of `leave`, or of the action that removes a member. */
export type Entry = {
  readonly kind: "enter" | "leave" | "remove";
  readonly user: string;
  /** By the clock of the machine, which no fault shifts. */
  readonly atMs: number;
};

/** The view of the club, and of a booth. */
export type Guestbook = {
  /** The club also has the entries that ended booths have reported. */
  readonly entries: readonly Entry[];
  readonly members: readonly { readonly user: string; readonly isConnected: boolean }[];
};

/** Whether `enter` refuses the user. */
export function isBanned(user: string): boolean {
  return user.startsWith("banned");
}
