import { connect } from "simurgh/client";

const chat = connect("/socket").channel("chat:private");
try {
  await chat.join({ password: prompt("Password") });
} catch {
  await chat.rejoin({ password: prompt(`${chat.error?.reason}. Try again`) });
}
