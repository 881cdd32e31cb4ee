// todos.ts
import { createPublisher } from "simurgh/publisher";
import type { App } from "./server.js";

const publisher = createPublisher<App>({
  url: "http://localhost:4000/api",
  key: process.env.API_KEY,
});

const todos: { team: string; title: string }[] = []; // your database

export async function listTodos(team: string) {
  return todos.filter((todo) => todo.team === team);
}

export async function addTodo(team: string, title: string) {
  todos.push({ team, title });

  await publisher.broadcast(`changes:${team}`, "changed", { queryKey: ["todos"] });
}
