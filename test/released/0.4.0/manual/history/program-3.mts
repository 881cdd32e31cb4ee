import { channel, error } from "simurgh";

// Your database. When you add a member, store the current position:
// (await endpoint.history(topic, "")).position
const members = new Map([["chat:1 ada", { position: "" }]]);

const chat = channel<{ new_msg: { body: string } }, { user: string }>()
  .history("new_msg")
  .join((ch) => {
    const member = members.get(`${ch.topic} ${ch.assigns.user}`);
    if (member === undefined) return error({ reason: "unauthorized" });

    ch.limitHistory(member.position);
    return {};
  });
