import { connect } from "simurgh/client";

const client = connect("/socket");

async function checkSession() {
  const response = await fetch("/me"); // your application answers with 401 without a session
  if (response.status === 401) location.assign("/sign-in");
}
checkSession();
client.onStatus(() => client.status === "connecting" && checkSession());
