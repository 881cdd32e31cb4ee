import type { PatternOf } from "./channel-contract.js";

/** The topics of patterns: `chat:${string}` for `chat:*`. */
export type TopicsOf<Pattern> = Pattern extends `${infer Start}*` ? `${Start}${string}` : Pattern & string;

/**
 * `Topic`, if one of the channels has it. Otherwise the topics of all channels, so that the error of the compiler lists them. A topic of
 * the type `string` is not checked.
 */
export type CheckedTopic<Channels, Topic extends string> = Topic extends unknown
  ? [PatternOf<Channels, Topic>] extends [never]
    ? TopicsOf<keyof Channels>
    : Topic
  : never;
