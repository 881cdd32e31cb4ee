/** Each round has up to this many reads for each message that was found before, so few reads are in vain. */
const READS_PER_FOUND = 4;

/** The limits of one round. Its bytes are an estimate, by the largest message so far. */
const ROUND = { readsMax: 500, bytesMax: 2_000_000 };

/** Sequences of a stream. Both ends are included. */
interface Span {
  readonly from: number;
  readonly until: number;
}

/**
 * Finds the messages of one subject among those of others. JetStream only tells the next message from a sequence on, so reading them in
 * order takes a round trip for each. The search begins at many sequences at once instead.
 */
export class RangeSearch<Message extends { readonly sequence: number; readonly body: Buffer }> {
  readonly #readNext: (from: number) => Promise<Message | undefined>;
  readonly #found = new Map<number, Message>();
  /** In ascending order. */
  #unread: Span[];
  #largestBytes = 1;

  constructor(span: Span, readNext: (from: number) => Promise<Message | undefined>) {
    this.#readNext = readNext;
    this.#unread = partAfter(0, span);
  }

  get isComplete(): boolean {
    return this.#unread.length === 0;
  }

  /** What was found so far, in order. */
  messages(): Message[] {
    return [...this.#found.values()].sort((a, b) => a.sequence - b.sequence);
  }

  /** Reads until the search is complete, or has found enough messages. */
  async read(enough = Number.POSITIVE_INFINITY): Promise<void> {
    while (!this.isComplete && this.#found.size < enough) {
      const reads = this.#readsOfRound();
      const partsOfEach = Math.max(1, Math.floor(reads / this.#unread.length));
      const spans = this.#unread.flatMap((span) => split(span, partsOfEach));

      const rests = await Promise.all(spans.slice(0, reads).map((span) => this.#readFirstOf(span)));
      this.#unread = [...rests.flat(), ...spans.slice(reads)];
    }
  }

  /** Takes messages that were read in another way: from the first one on, in order and without a hole. */
  add(messages: readonly Message[]): void {
    for (const message of messages) this.#found.set(message.sequence, message);

    const lastSequence = messages.at(-1)?.sequence ?? 0;
    this.#unread = this.#unread.flatMap((span) => partAfter(lastSequence, span));
  }

  #readsOfRound(): number {
    const fitting = Math.floor(ROUND.bytesMax / this.#largestBytes);
    return Math.max(1, Math.min(this.#found.size * READS_PER_FOUND, fitting, ROUND.readsMax));
  }

  /** Resolves with what is still unread of the span. */
  async #readFirstOf(span: Span): Promise<Span[]> {
    const message = await this.#readNext(span.from);
    if (message === undefined) return [];

    this.#largestBytes = Math.max(this.#largestBytes, message.body.length);
    if (message.sequence <= span.until) this.#found.set(message.sequence, message);
    return partAfter(message.sequence, span);
  }
}

/** One span, or none. */
function partAfter(sequence: number, span: Span): Span[] {
  const from = Math.max(span.from, sequence + 1);
  return from <= span.until ? [{ from, until: span.until }] : [];
}

function split({ from, until }: Span, partsMax: number): Span[] {
  const length = Math.ceil((until - from + 1) / partsMax);
  const parts: Span[] = [];

  for (let start = from; start <= until; start += length)
    parts.push({ from: start, until: Math.min(until, start + length - 1) });
  return parts;
}
