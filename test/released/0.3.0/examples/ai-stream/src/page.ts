import { connect } from "simurgh/client";
import type { AppSocket } from "./server.js";

function find<Kind extends HTMLElement>(id: string, kind: new () => Kind): Kind {
  const element = document.getElementById(id);
  if (!(element instanceof kind)) throw new Error(`the page has no ${kind.name} #${id}`);

  return element;
}

const heading = find("question", HTMLElement);
const answerText = find("text", HTMLElement);
const statusLine = find("status", HTMLElement);
const input = find("input", HTMLInputElement);
const stopButton = find("stop", HTMLButtonElement);

// All pages with the same address show the same answer.
location.hash ||= Math.random().toString(36).slice(2);
const answer = connect<AppSocket>("/socket").channel(`answer:${location.hash.slice(1)}`);

answer.onState(({ question, text, status, node }) => {
  heading.textContent = question || "Ask something";
  heading.classList.toggle("asked", question !== "");
  answerText.textContent = text;
  stopButton.disabled = status !== "writing";

  if (status === "writing") statusLine.textContent = node === "" ? "thinking" : `${node} writes`;
  else statusLine.textContent = status === "failed" ? "The model has failed." : "";
});

function showProblem(error: Error): void {
  statusLine.textContent = error.message;
}

find("form", HTMLFormElement).addEventListener("submit", (event) => {
  event.preventDefault();
  answer.push("ask", { question: input.value }).catch(showProblem);
  input.value = "";
});
stopButton.addEventListener("click", () => answer.push("stop").catch(showProblem));

answer.join().catch(showProblem);
