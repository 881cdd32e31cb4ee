import { connect } from "simurgh/client";

const room = connect("/socket").channel("room:private");
try {
  await room.join({ password: prompt("Password") });
} catch {
  await room.rejoin({ password: prompt(`${room.error?.reason}. Try again`) });
}
