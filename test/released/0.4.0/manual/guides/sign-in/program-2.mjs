import { connect } from "simurgh/client";

// Or the function of your provider's library.
const getToken = async () => (await fetch("/token")).text();
const client = connect("/socket", { token: getToken });
