import { StrictMode } from "react";
import { createRoot } from "react-dom/client";
import { Layout } from "./layout.tsx";
import { Poll } from "./poll.tsx";

const root = document.getElementById("root");
if (!root) throw new Error("index.html has no #root");

createRoot(root).render(
  <StrictMode>
    <Layout>
      <Poll />
    </Layout>
  </StrictMode>,
);
