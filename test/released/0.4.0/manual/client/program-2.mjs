import { connect } from "simurgh/client";

const post = connect("/socket").channel("post:1");
post.onState(({ likes }) => console.log(likes));
await post.join();

await post.push("like", {}, {
  optimistic: (state) => ({ ...state, likes: state.likes + 1 }),
});
