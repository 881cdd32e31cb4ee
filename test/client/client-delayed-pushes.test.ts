import { describe, expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { channel, socket, stop } from "../../src/index.js";
import { pass, settled } from "../simulator/pages/time.js";
import { jsonVerifier } from "../support/auth/json-tokens.js";
import { useSimulatedClient } from "../support/clients/simulated-client.js";
import { delay } from "../support/rooms/room-cluster.js";

const start = useSimulatedClient();

/** A topic that is joined as tenant A. For the next 1.5 s, a renewal holds pushes back. */
async function openDuringRenewal(topic: string, claims: Record<string, unknown>) {
  const ranAs: string[] = [];
  const shop = () =>
    channel<{ note: object; text: object; bytes: Uint8Array }, { tenant?: string }>()
      .join(z.object({ tenant: z.string() }), (ch, { tenant }) => {
        ch.assigns.tenant = tenant;
        return { tenant };
      })
      .on("say", (ch) => ch.broadcast("note", {}))
      .on("say later", async (ch) => {
        await delay(100);
        ch.broadcast("note", {});
        ch.broadcast("text", {});
        ch.broadcast("bytes", new Uint8Array(1));
        // No reply, so that a rejoin waits as long as it may.
        ch.socketRef();
      })
      .intercept("note", (ch, note) => ch.push("note", note))
      .on("close", () => stop("normal"))
      .on("order", z.object({ ms: z.number() }), async (ch, { ms }) => {
        ranAs.push(String(ch.assigns.tenant));
        await delay(ms);
      });
  const room = shop()
    .state(() => ({ items: [] as string[] }))
    .action("add", z.object({ item: z.string() }), ({ state }, { item }) => {
      state.items.push(item);
    });
  const app = socket({ auth: { verifier: jsonVerifier }, connect: () => ({}) })
    .channel("slow", shop())
    .channel("plain", shop())
    .channel("history", shop().history("note", "text", "bytes"))
    .channel("room", room);

  const { client, session, network } = await start(app, { lifetimeS: 10 });
  const [slow, handle] = [client.channel("slow"), client.channel(topic)];
  const params = { tenant: "A" };
  const joined = handle.join(() => params);
  await settled(slow.join({ tenant: "A" }));
  session.claims = claims;
  void slow.push("order", { ms: 6_800 });
  await pass(5_300);
  await joined;

  ranAs.length = 0;
  return { client, handle, network, params, ranAs };
}

function stubPage() {
  const page = new EventTarget();
  vi.stubGlobal("addEventListener", page.addEventListener.bind(page));
  vi.stubGlobal("document", { hidden: true });
  onTestFinished(() => void vi.unstubAllGlobals());

  return {
    startNavigation: () => page.dispatchEvent(new Event("beforeunload")),
    close: () => page.dispatchEvent(new Event("pagehide")),
    restore: () => page.dispatchEvent(new Event("pageshow")),
  };
}

const paramsChanged = { status: "closed", reason: "params changed" };

describe.each([{}, { ipaddr: 2 }])("a push that a renewal with claims %o has delayed", (claims) => {
  it("gets its own stored event once, before the reply", async () => {
    const { handle } = await openDuringRenewal("history", claims);
    let notes = 0;
    handle.on("note", () => notes++);
    const notesAtReply = handle.push("say").then(() => notes);
    void handle.rejoin();

    await pass(5_000);
    expect([await notesAtReply, notes]).toEqual([1, 1]);
  });

  describe.each(["plain", "history", "room"])("in the topic %s", (topic) => {
    it.each(["A", "B"])("runs once and is answered before a rejoin as %s", async (tenant) => {
      const { handle, ranAs } = await openDuringRenewal(topic, claims);
      const pushed = handle.push("order", { ms: 100 });
      await pass(300);
      expect(ranAs).toEqual([]);

      await settled(Promise.all([pushed, handle.rejoin({ tenant }), handle.push("order", { ms: 100 })]));
      await pass(5_000);
      expect(ranAs).toEqual(["A", tenant]);
    });

    it("doesn't make the next push run with the params of a second rejoin", async () => {
      const { handle, ranAs } = await openDuringRenewal(topic, claims);
      void handle.push("order", { ms: 200 });
      void handle.rejoin({ tenant: "B" });
      const pushed = handle.push("order", { ms: 0 });
      await pass(100);

      expect(await settled(handle.rejoin({ tenant: "C" }))).toEqual({ tenant: "C" });
      await expect(settled(pushed)).rejects.toMatchObject(paramsChanged);
      expect(ranAs).toEqual(["A"]);
    });

    it("doesn't run with other params after a lost connection", async () => {
      const { handle, network, params, ranAs } = await openDuringRenewal(topic, claims);
      const pushed = handle.push("order", { ms: 0 });
      network.drop(500);
      params.tenant = "B";

      await expect(settled(pushed)).rejects.toMatchObject(paramsChanged);
      expect(ranAs).toEqual([]);
    });

    it("delays a rejoin for two seconds at most, and isn't retried", async () => {
      const { handle, ranAs } = await openDuringRenewal(topic, claims);
      const pushed = handle.push("order", { ms: 4_000 });
      void handle.rejoin({ tenant: "B" });
      await pass(3_000);

      expect(handle.reply).toEqual({ tenant: "B" });
      await expect(settled(pushed)).rejects.toMatchObject({ status: "closed" });
      expect(ranAs).toEqual(["A"]);
    });

    it("doesn't make the rejoin read its params late", async () => {
      const { handle, params } = await openDuringRenewal(topic, claims);
      void handle.push("order", { ms: 200 });
      params.tenant = "B";
      const joined = handle.rejoin();
      params.tenant = "C";

      expect(await settled(joined)).toEqual({ tenant: "B" });
    });

    it("doesn't keep the pushes after a rejoin from a page that closes", async () => {
      const page = stubPage();
      const { handle, ranAs } = await openDuringRenewal(topic, claims);
      void handle.push("order", { ms: 1_800 });
      void handle.rejoin({ tenant: "B" });
      void handle.push("order", { ms: 0 });
      await pass(400);

      page.close();
      await pass(5_000);
      expect(ranAs).toEqual(["A", "B"]);
    });

    it("doesn't end the rejoin by stopping its channel", async () => {
      const { handle } = await openDuringRenewal(topic, claims);
      handle.push("close").catch(() => {});
      expect(await settled(handle.rejoin({ tenant: "B" }))).toEqual({ tenant: "B" });
    });
  });
});

it("a navigation sends a delayed push at its start, and the push is answered if the page stays", async () => {
  const page = stubPage();
  const { handle, ranAs } = await openDuringRenewal("plain", {});
  const pushed = handle.push("order", { ms: 0 });
  await pass(200);
  expect(ranAs).toEqual([]);

  page.startNavigation();
  await pass(200);
  expect(ranAs).toEqual(["A"]);

  await settled(pushed);
  await pass(10_000);
  await settled(handle.push("order", { ms: 0 }));
  expect(ranAs).toEqual(["A", "A"]);
});

it("a handle that joins while a rejoin waits gets stored events only once that join is accepted", async () => {
  const { client, handle } = await openDuringRenewal("history", {});
  const [earlier, later]: [unknown[], unknown[]] = [[], []];
  const events = ["note", "text", "bytes"];
  for (const event of events) handle.on(event, () => earlier.push(event));
  handle.push("say later").catch(() => {});
  void handle.rejoin();

  const newcomer = client.channel("history");
  for (const event of events) newcomer.on(event, () => later.push(event));
  void newcomer.join();

  await pass(900);
  expect([earlier, later]).toEqual([events, []]);

  await pass(3_000);
  expect([earlier, later]).toEqual([events, events]);
});

it("actions stay in order if the page closes while a rejoin waits", async () => {
  const page = stubPage();
  const { handle } = await openDuringRenewal("room", {});
  void handle.push("order", { ms: 1_800 });
  void handle.push("add", { item: "first" });
  void handle.rejoin();
  void handle.push("add", { item: "second" });
  await pass(400);

  page.close();
  await pass(5_000);
  page.restore();
  await pass(5_000);
  expect(handle.state).toEqual({ items: ["first", "second"] });
});

it.each(["online", "offline", "reconnecting", "closing"])(
  "a push behind a delayed one keeps its params too, in a page that is %s",
  async (state) => {
    const page = stubPage();
    const { handle, network, params, ranAs } = await openDuringRenewal("room", {});
    void handle.push("order", { ms: 5_000 });
    await pass(2_500);
    expect(ranAs).toEqual(["A"]);

    void handle.push("order", { ms: 0 });
    await pass(100);
    if (state === "offline") network.drop(500);
    await pass(100);
    params.tenant = "B";
    if (state === "reconnecting") network.drop(500);
    else void handle.rejoin();
    if (state === "closing") page.close();

    await pass(8_000);
    expect(ranAs).toEqual(["A", "A"]);
  },
);
