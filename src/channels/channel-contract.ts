import type { AnyRoom, RoomTypes } from "../rooms/room-types.js";
import type { EventPayload } from "./channel-types.js";

type ToIntersection<Union> = (Union extends unknown ? (value: Union) => void : never) extends (
  value: infer Intersection,
) => void
  ? Intersection
  : never;

type ChannelsOfOne<Mounted> = Mounted extends { readonly socket: infer Socket }
  ? ChannelsOfOne<Socket>
  : Mounted extends { readonly types?: infer Channels }
    ? NonNullable<Channels>
    : Readonly<Record<never, never>>;

/** The types of the channels of one or several sockets, by topic pattern. */
export type ChannelsOf<Sockets> = ToIntersection<ChannelsOfOne<Sockets>>;

type Matching<Pattern, Topic> = Pattern extends `${infer Start}*`
  ? Topic extends `${Start}${string}`
    ? Pattern
    : never
  : Topic extends Pattern
    ? Pattern
    : never;

/** The pattern that a topic matches; of the type `string`: all patterns. */
export type PatternOf<Channels, Topic> = string extends Topic
  ? keyof Channels
  : Matching<keyof Channels, Topic>;

type SendsOf<Channel> = Channel extends { readonly sends: infer Sends } ? Sends : never;

/** What the channels of a topic send; `never`: no channel has the topic. */
type SendsAt<Channels, Topic> = SendsOf<Channels[PatternOf<Channels, Topic>]>;

/** Names of the events that the server sends to a topic. Any, when no channel has the topic. */
export type EventOf<Channels, Topic, Sends = SendsAt<Channels, Topic>> = [Sends] extends [never]
  ? string
  : Sends extends unknown
    ? keyof Sends & string
    : never;

/** The payload of such an event. */
export type PayloadOf<Channels, Topic, Event, Sends = SendsAt<Channels, Topic>> = [Sends] extends [never]
  ? EventPayload
  : Sends extends { readonly [Name in Event & string]: infer Payload }
    ? Payload
    : never;

type RoomOfChannel<Channel> = Channel extends { readonly room?: infer Room }
  ? Extract<Room, RoomTypes>
  : never;

type ActionName<Room extends RoomTypes> = Room extends unknown ? keyof Room["actions"] : never;

type ActionNamed<Room extends RoomTypes, Name> = Room extends unknown
  ? Room["actions"][Name & keyof Room["actions"]]
  : never;

/** A topic of the type `string` may be that of any room, so it has the actions of all. */
type OneOf<Room extends RoomTypes> = [ActionName<Room>] extends [keyof Room["actions"]]
  ? Room
  : RoomTypes<Room["state"], Room["view"], { readonly [Name in ActionName<Room>]: ActionNamed<Room, Name> }>;

/** The types of the room of a topic. Any room, if the types do not tell. */
export type RoomAt<Channels, Topic, Room = RoomOfChannel<Channels[PatternOf<Channels, Topic>]>> = [
  Room,
] extends [never]
  ? AnyRoom
  : OneOf<Extract<Room, RoomTypes>>;
