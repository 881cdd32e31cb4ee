import { describe, expect, it } from "vitest";
import type { Client, StreamInfo } from "../../src/adapters/nats/store/jetstream-api.js";
import { restOfRecords, stepThroughRecords } from "../../src/adapters/nats/store/record-walk.js";
import { type ScanRequest, SubjectScan } from "../../src/adapters/nats/store/subject-scan.js";

const LAST_SEQUENCE = 4;
const ALL = { limit: 100, isWanted: () => true };

const status = (code: number) => ({ headers: { code } });
const delivery = (sequence: number) => ({
  subject: `base.${sequence}`,
  reply: `$JS.ACK.rooms.consumer.1.${sequence}.${sequence}.0.0`,
});

/** The leader has all messages. A consumer runs on a replica, and answers with `pulled`. */
function scanWith(pulled: readonly object[], current = true, last_seq = LAST_SEQUENCE) {
  function answer(subject: string, { seq }: { seq: number }): object {
    if (subject.includes("CONSUMER")) return { name: "consumer", config: {}, cluster: { leader: "replica" } };
    return seq > LAST_SEQUENCE
      ? { error: { err_code: 10037 } }
      : { message: { seq, subject: `base.${seq}` } };
  }

  const connection = {
    request: async (subject: string, body: string) => ({ json: () => answer(subject, JSON.parse(body)) }),
    publish() {},
    subscribe: () => Object.assign([...pulled], { unsubscribe() {} }),
  };
  const client: object = { connection, createInbox: () => "inbox" };
  const replicas = [{ name: "replica", current }];
  const stream: object = { config: { name: "rooms" }, state: { last_seq }, cluster: { replicas } };

  // Both have only what a scan uses.
  return new SubjectScan(client as Client, stream as StreamInfo, "base", { ...ALL, from: 1 }).run();
}

describe("a scan of the subjects in NATS", () => {
  it.each([
    ["is behind", () => scanWith([delivery(1), status(408)])],
    ["is catching up", () => scanWith([delivery(1), status(408)], false, 1)],
    ["counts no messages", () => scanWith([status(404)])],
    ["ends without a status", () => scanWith([delivery(1)], true, 1)],
    ["loses a message", () => scanWith([delivery(1), delivery(3), delivery(4), status(408)])],
  ])("is complete if the consumer %s", async (_, scan) => {
    expect(await scan()).toMatchObject({ subjects: ["1", "2", "3", "4"], next: undefined });
  });

  it("fails a list if it never reaches the end", async () => {
    const scan = async ({ from }: ScanRequest) => ({
      subjects: [],
      next: from + 1,
      lastSequence: from * 2,
      epoch: "",
    });
    const { next } = await stepThroughRecords(scan, { ...ALL, place: undefined });

    await expect(restOfRecords(scan, next?.place ?? "")).rejects.toThrow("written faster");
  });
});
