declare function useAuth(): { getToken(): Promise<string | null> };

import { createContext, type ReactNode } from "react";
import type { Client } from "simurgh/client";
import { useClient } from "simurgh/react";
import type { App } from "./server.js";

export const ClientContext = createContext<Client<App> | null>(null);

export function Realtime({ children }: { children: ReactNode }) {
  const { getToken } = useAuth();
  const client = useClient<App>("/socket", { token: getToken });

  return <ClientContext.Provider value={client}>{children}</ClientContext.Provider>;
}
