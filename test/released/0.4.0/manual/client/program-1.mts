import { presenceList } from "simurgh/client";
import { client } from "./client.js";

const lobby = client.channel("chat:lobby");
const people = presenceList<{ device: string }>(lobby);
people.onChange(() => console.log(people.count, people.entries));
await lobby.join({ device: "phone" });
