import type { ReactNode } from "react";
import { useConnectionStatus } from "simurgh/react";
import { client } from "./client.ts";

export function Layout({ children }: { children: ReactNode }) {
  const status = useConnectionStatus(client);

  return (
    <>
      <header>
        <img src="/icon.svg" alt="" width="32" height="32" />
        <h1>Simurgh</h1>
        <p role="status" className={status}>
          {status === "open" ? "Connected" : "Connecting…"}
        </p>
      </header>
      <main>{children}</main>
    </>
  );
}

/** Shown when a deploy has migrated a room's state to a version that this page can't read. */
export function ReloadOffer() {
  return (
    <p role="alert">
      This page is out of date.{" "}
      <button type="button" onClick={() => location.reload()}>
        Reload
      </button>
    </p>
  );
}
