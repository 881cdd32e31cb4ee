/** A page needs one client for each address. It gets more when a module is reloaded, or when a component calls `connect`. */

import type { ConnectOptions } from "./options.js";
import { isServer } from "./page.js";
import type { Cancel } from "./timer.js";
import { urlOf } from "./transport.js";

/** This many clients of one address suggest that each render makes one. */
const suspiciousCount = 10;

interface Instance {
  isSuperseded: boolean;
  readonly connection: { stop(): void };
}

/** The modules on a stack: the address of each, and the time of its latest edit or "". */
type ModuleVersions = ReadonlyMap<string, string>;

/** The clients of each address that are not disconnected, oldest first, with the modules that made them. */
const instances = new Map<string, Map<Instance, ModuleVersions>>();

/** Makes a client the latest one of its address and params. Call the result when it disconnects. */
export function register(instance: Instance, address: string, params: ConnectOptions["params"]): Cancel {
  const key = typeof params === "function" ? address : urlOf(address, params);
  const siblings = instances.get(key) ?? new Map<Instance, ModuleVersions>();
  instances.set(key, siblings);

  // A script can have many clients on purpose, and reloads no modules.
  const callers = isServer() ? new Map() : modulesOnStack();
  for (const [earlier, modules] of siblings) {
    earlier.isSuperseded = true;
    if (isServer()) siblings.delete(earlier);
    else if (wasEdited(modules, callers)) {
      // Vite runs an edited module again, but cannot end what the module has started. If the page still uses the old client, its
      // next join or push reconnects it.
      siblings.delete(earlier);
      earlier.connection.stop();
    }
  }

  siblings.set(instance, callers);
  if (siblings.size === suspiciousCount) warn(address);

  return () => {
    siblings.delete(instance);
    if (siblings.size === 0 && instances.get(key) === siblings) instances.delete(key);
  };
}

function wasEdited(before: ModuleVersions, now: ModuleVersions): boolean {
  return [...before].some(([module, edit]) => now.has(module) && now.get(module) !== edit);
}

/** Vite loads an edited module as `/src/client.ts?t=1700000000000`. */
function modulesOnStack(): ModuleVersions {
  const frames = new Error().stack?.matchAll(/(https?:\/\/[^\s?)]+?)(?:\?t=(\d+))?:\d+:\d+/g) ?? [];
  return new Map(Array.from(frames, ([, module = "", edit = ""]) => [module, edit]));
}

function warn(address: string): void {
  const fix = "call connect() once, outside of components, and share the client";
  console.warn(`simurgh: this page has made ${suspiciousCount} clients for ${address}: ${fix}`);
}
