import { OTHER_USER } from "../../channels/protocol/extensions.js";
import type { Owner } from "../owner.js";
import type { User } from "../user.js";

/**
 * Whether a component is on the screen. Its subscriptions aren't enough to tell:
 *
 * - It's *coming* from its mount until it subscribes. Its children and its layout effects can push meanwhile.
 * - It's *concealed* before its subscriptions end. They even last in `<KeepAlive>`, and behind the fallback of `<Suspense>`.
 */
export class Visibility {
  isComing = false;
  isConcealed: boolean;
  /** Whose page it was when it left the screen. */
  lastOwner: Owner | undefined;
  /** As in Svelte, which doesn't tell when an outro begins. The component's params may then be those of the next page. */
  missesOutro = false;

  /** As in React, which reveals a component in the turn of its mount, and subscribes in a later one. */
  readonly subscribesLater: boolean;

  constructor(subscribesLater: boolean) {
    this.subscribesLater = subscribesLater;
    this.isConcealed = subscribesLater;
  }

  /** In `<KeepAlive>`, its params are still read, and a getter may return those of the next route. */
  get isKeptAlive(): boolean {
    return this.isConcealed && !this.subscribesLater;
  }

  reveal(): void {
    this.isConcealed = false;
    this.lastOwner = undefined;
  }

  conceal(user: User | undefined): void {
    this.isConcealed = true;
    this.lastOwner ??= user?.owner;
  }

  /** Why a concealed component can't push for whoever has signed in since, if so. */
  identityChange(user: User | undefined): string | undefined {
    const owner = this.lastOwner;
    if (user === undefined || owner === undefined || user.has(owner, "identity") !== false) return undefined;
    return user.has(owner, "user") ? "claims changed" : OTHER_USER;
  }
}
