import { ChannelError } from "simurgh/client";
import { client } from "./client.js";

try {
  await client.channel("chat:secret").join({ device: "phone" });
} catch (error) {
  if (error instanceof ChannelError) console.log(error.reason, error.issues);
}
