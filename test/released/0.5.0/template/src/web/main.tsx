import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { useConnectionStatus } from "simurgh/react";
import { client } from "./client.ts";
import { Poll } from "./poll.tsx";

function Page() {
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
      <main>
        <Poll />
      </main>
    </>
  );
}

const root = document.getElementById("root");
if (!root) throw new Error("index.html has no #root");

createRoot(root).render(
  <StrictMode>
    <Page />
  </StrictMode>,
);
