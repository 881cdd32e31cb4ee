import { describe, expect, test } from "vitest";
import { ends, useClients } from "../../support/clients/clients-room.js";
import { collect, joinTopic, outcome, phoenixVariants } from "../../support/clients/phoenix-clients.js";
import { until } from "../../support/wait.js";

describe.each(phoenixVariants)("$name", ({ connect: open, transport }) => {
  const { serve, connect } = useClients(open);

  test("joins with params, and handles ok replies, error replies and timeouts", async () => {
    const { port } = await serve();
    const client = connect(port, { params: { user: "u1" } });
    const channel = client.channel("room:1", { a: { b: [1, "2"] } });
    const welcome = { topic: "room:1", params: { a: { b: [1, "2"] } }, transport, vsn: "2.0.0", user: "u1" };
    expect(await outcome(channel.join())).toEqual(["ok", welcome]);
    const payload = { text: 'gr\u00fc\u00dfe \ud83e\udd85 "quoted"\n', n: 1.5, deep: [null, { x: true }] };
    expect(await outcome(channel.push("ping", payload))).toEqual(["ok", payload]);
    expect(await outcome(channel.push("fail", {}))).toEqual(["error", { reason: "bad" }]);
    expect((await outcome(channel.push("silent", {}, 50)))[0]).toBe("timeout");
  });

  test("receives broadcasts in order, and pushes of the server", async () => {
    const { port } = await serve();
    const one = await joinTopic(connect(port), "room:1");
    const two = await joinTopic(connect(port), "room:1");
    const [receivedByOne, receivedByTwo] = [collect(one, "shout"), collect(two, "shout")];
    for (let n = 0; n < 20; n++) one.push("shout", { n });
    await until(
      () => receivedByOne.length === 20 && receivedByTwo.length === 20,
      "both clients have received all broadcasts",
    );
    const expected = Array.from({ length: 20 }, (_, n) => ({ payload: { n } }));
    expect(receivedByOne).toEqual(expected);
    expect(receivedByTwo).toEqual(expected);
    expect(await outcome(one.push("whisper", { n: 20 }))).toEqual(["ok", {}]);
    await until(() => receivedByTwo.length === 21, "the other client has received the broadcast");
    expect(receivedByOne).toHaveLength(20);
    const questions = collect(one, "question");
    one.push("ask", {});
    await until(() => questions.length === 1, "the push is received");
    expect(questions).toEqual([{ n: 42 }]);
  });

  test("receives a broadcast only on its channel, with two channels on one connection", async () => {
    const { port, endpoint } = await serve();
    const client = connect(port);
    const [one, two] = [await joinTopic(client, "room:1"), await joinTopic(client, "room:2")];
    const [receivedByOne, receivedByTwo] = [collect(one, "shout"), collect(two, "shout")];
    two.push("shout", {});
    await until(() => receivedByTwo.length === 1, "the broadcast is received");
    expect(await outcome(one.push("ping", {}))).toEqual(["ok", {}]);
    expect(receivedByOne).toEqual([]);
    expect(endpoint.stats()).toMatchObject({ connections: 1, channels: 2 });
  });

  test("receives the reason of a refused join, and leaves a channel", async () => {
    const { port, endpoint } = await serve();
    const client = connect(port);
    const denied = client.channel("room:denied");
    expect(await outcome(denied.join())).toEqual(["error", { reason: "unauthorized" }]);
    denied.leave();
    const nowhere = client.channel("nowhere");
    expect(await outcome(nowhere.join())).toEqual(["error", { reason: "unmatched topic" }]);
    nowhere.leave();
    const channel = await joinTopic(client, "room:1");
    let closed = false;
    channel.onClose(() => {
      closed = true;
    });
    ends.length = 0;
    expect((await outcome(channel.leave()))[0]).toBe("ok");
    await until(() => closed && ends.length === 1, "client and server have closed the channel");
    expect(ends).toEqual(["room:1 left"]);
    expect(endpoint.stats().channels).toBe(0);
  });

  test("does not rejoin a channel that the server has stopped", async () => {
    const { port, endpoint } = await serve();
    const channel = await joinTopic(connect(port), "room:1");
    expect(await outcome(channel.push("stop", {}))).toEqual(["ok", { bye: true }]);
    await until(() => channel.state === "closed", "the client has closed the channel");
    expect(endpoint.stats()).toMatchObject({ channels: 0, connections: 1 });
  });

  test("rejoins a crashed channel on the same connection", async () => {
    const { port, endpoint } = await serve();
    const channel = await joinTopic(connect(port), "room:1");
    const errors: unknown[] = [];
    channel.onError((reason) => void errors.push(reason));
    channel.push("crash", {});
    await until(() => errors.length > 0 && channel.state === "joined", "the client has joined again");
    expect(errors).toEqual([{ reason: "channel_crash" }]);
    expect(await outcome(channel.push("ping", { again: 1 }))).toEqual(["ok", { again: 1 }]);
    expect(endpoint.stats()).toMatchObject({ connects_total: 1, joins_total: 2, channels: 1 });
  });

  test("reconnects and joins again after endpoint.disconnect", async () => {
    const { port, endpoint } = await serve();
    const client = connect(port, { params: { user: "u1" } });
    const channel = await joinTopic(client, "room:1");
    endpoint.disconnect("user:u1");
    await until(
      () => endpoint.stats().joins_total === 2 && channel.state === "joined",
      "the client has joined again",
    );
    expect(await outcome(channel.push("ping", { again: 1 }))).toEqual(["ok", { again: 1 }]);
  });

  test("reconnects and joins again after a restart of the server", async () => {
    const { port, endpoint } = await serve();
    const channel = await joinTopic(connect(port), "room:1");
    if (transport === "longpoll")
      await until(() => endpoint.stats().polls_waiting === 1, "a poll is waiting");
    await endpoint.stop();
    await until(() => channel.state !== "joined", "the client has noticed the disconnect");
    const again = await serve(port);
    await until(() => channel.state === "joined", "the client has joined again");
    expect(await outcome(channel.push("ping", { again: 1 }))).toEqual(["ok", { again: 1 }]);
    expect(again.endpoint.stats().joins_total).toBe(1);
  });

  test("reports an error and stays disconnected if the server refuses the connection", async () => {
    const { port, endpoint } = await serve();
    const client = connect(port, { params: { refuse: "1" } });
    let errors = 0;
    client.onError(() => {
      errors++;
    });
    await until(() => errors > 0, "the client reports an error");
    expect(client.isConnected()).toBe(false);
    expect(endpoint.stats()).toMatchObject({ connections: 0, connects_total: 0 });
  });
});
