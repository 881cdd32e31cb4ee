import { connect } from "simurgh/client";

interface Chat {
  "room:*": {
    join(params: { name: string }): { id: number };
    on: { new_msg: { body: string }; typing: { name: string } };
    push: { new_msg(payload: { body: string }): { id: number }; typing(): void };
  };
}

const room = connect<Chat>("wss://example.com/socket").channel("room:lobby");
room.on("new_msg", ({ body }) => console.log(body));
const { id } = await room.join({ name: "Ada" });
await room.push("new_msg", { body: `Hello from ${id}` });
