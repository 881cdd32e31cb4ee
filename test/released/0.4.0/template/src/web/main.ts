import { ChannelError, presenceList } from "simurgh/client";
import { restored, type Session, signIn } from "./client.ts";

/** Finds an element of index.html. */
function find<Name extends keyof HTMLElementTagNameMap>(name: Name, id = ""): HTMLElementTagNameMap[Name] {
  const found = document.querySelector<HTMLElementTagNameMap[Name]>(name + id);
  if (!found) throw new Error(`index.html has no ${name}${id}`);
  return found;
}

function element(name: string, content: string): HTMLElement {
  const created = document.createElement(name);
  created.textContent = content;
  return created;
}

function enter({ client, name }: Session): void {
  find("main", "#sign-in").remove();
  find("main", "#chat").hidden = false;
  const note = find("p", "#note");
  const chat = client.channel("chat:lobby");

  const status = find("p", "#status");
  client.onStatus(() => {
    status.className = client.status;
    status.textContent = client.status === "open" ? "Connected" : "Connecting…";
  });

  const people = presenceList<{ typing: boolean }>(chat);
  people.onChange(() => {
    find("ul").replaceChildren(...people.entries.map(({ key }) => element("li", key)));
    const others = people.entries.filter(
      ({ key, metas }) => key !== name && metas.some(({ typing }) => typing),
    );
    note.textContent = others.map(({ key }) => `${key} is typing…`).join(" ");
  });

  const messages = find("ol");
  const showEmpty = () => {
    find("p", "#empty").hidden = chat.status !== "joined" || messages.childElementCount > 0;
  };
  chat.onStatus(showEmpty);
  chat.on("new_msg", ({ from, body, at }) => {
    const time = new Date(at).toLocaleTimeString([], { timeStyle: "short" });
    const item = element("li", "");
    item.append(element("b", from), ` ${body} `, element("time", time));
    item.classList.toggle("own", from === name);
    messages.append(item);
    showEmpty();
  });
  chat.on("history", ({ recovered }) => {
    if (!recovered) note.textContent = "Some messages are missing. Reload the page.";
  });

  const input = find("input", "#message");
  let typing = false;
  const tellTyping = () => {
    if (typing === (input.value !== "")) return;
    typing = !typing;
    chat.push("typing", { typing });
  };
  input.addEventListener("input", tellTyping);
  find("form", "#write").addEventListener("submit", async (event) => {
    event.preventDefault();
    try {
      await chat.push("new_msg", { body: input.value });
      input.value = note.textContent = "";
      tellTyping();
    } catch (error) {
      if (error instanceof ChannelError) note.textContent = `Not sent: ${error.reason ?? error.status}`;
    }
  });
  chat.join({ since: "-50" });
}

find("form").addEventListener("submit", (event) => {
  event.preventDefault();
  enter(signIn(find("input", "#name").value));
});
if (restored) enter(restored);
