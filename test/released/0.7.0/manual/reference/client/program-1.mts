import { connect } from "simurgh/client";

interface Chat {
  "chat:*": {
    join(params: { name: string }): { id: number };
    on: { new_msg: { body: string }; typing: { name: string } };
    push: { new_msg(payload: { body: string }): { id: number }; typing(): void };
  };
}

const chat = connect<Chat>("wss://example.com/socket").channel("chat:lobby");
chat.on("new_msg", ({ body }) => console.log(body));
const { id } = await chat.join({ name: "Ada" });
await chat.push("new_msg", { body: `Hello from ${id}` });
