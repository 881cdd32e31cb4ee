/** Where routers reach the instances. It is no loopback address, so an instance must listen on all addresses. */
export const instanceHost = "10.9.0.1";
/** An address of a private network with only IPv6. */
export const ipv6Host = "fd09::1";

/** A row of the table in docs/guides/platforms.md. */
export interface Platform {
  readonly name: string;
  /** A variable that the platform sets. */
  readonly variable: string;
  readonly start: "Dockerfile" | "Procfile";
  readonly signal: NodeJS.Signals;
  readonly signalsEveryProcess?: boolean;
  readonly killAfterMs: number;
  /** The router closes a connection that is silent for this time. */
  readonly idleTimeoutMs?: number;
  /** The router closes every connection after this time. */
  readonly requestTimeoutMs?: number;
  /** The router closes the connections of an instance before that gets the signal. */
  readonly deregistersFirst?: boolean;
  readonly hasOnlyIPv6?: boolean;
  readonly memoryMb: number;
}

export const platforms: readonly Platform[] = [
  {
    name: "Fly.io",
    variable: "FLY_MACHINE_ID",
    start: "Dockerfile",
    signal: "SIGINT",
    killAfterMs: 5_000,
    hasOnlyIPv6: true,
    memoryMb: 256,
  },
  // With the draining time that the guide recommends. The default of 0 s leaves no time for anything.
  {
    name: "Railway",
    variable: "RAILWAY_REPLICA_ID",
    start: "Dockerfile",
    signal: "SIGTERM",
    killAfterMs: 15_000,
    hasOnlyIPv6: true,
    memoryMb: 512,
  },
  {
    name: "Render",
    variable: "RENDER",
    start: "Dockerfile",
    signal: "SIGTERM",
    killAfterMs: 30_000,
    memoryMb: 512,
  },
  {
    name: "Heroku",
    variable: "DYNO",
    start: "Procfile",
    signal: "SIGTERM",
    signalsEveryProcess: true,
    killAfterMs: 30_000,
    idleTimeoutMs: 55_000,
    memoryMb: 512,
  },
  {
    name: "Cloud Run",
    variable: "K_SERVICE",
    start: "Dockerfile",
    signal: "SIGTERM",
    killAfterMs: 10_000,
    // Shortened from 5 minutes.
    requestTimeoutMs: 10_000,
    memoryMb: 512,
  },
  {
    name: "ECS",
    variable: "ECS_CONTAINER_METADATA_URI_V4",
    start: "Dockerfile",
    signal: "SIGTERM",
    killAfterMs: 30_000,
    idleTimeoutMs: 60_000,
    deregistersFirst: true,
    memoryMb: 512,
  },
];

/** The platform with the least time and memory, and the one that signals every process. */
export const strictestPlatforms = platforms.filter(({ name }) => name === "Fly.io" || name === "Heroku");
