import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { buildImage, type Image, path } from "../deployment/image.js";
import { binFolder } from "../postgres/postgres.js";
import { downgradePackage } from "../releases/last-package.js";

export interface PodImage extends Image {
  readonly stopSignal: NodeJS.Signals;
  /** What the image has outside of `/srv`, by the path in the container. */
  readonly mounts: Readonly<Record<string, string>>;
}

/** The image of `deploy/Dockerfile` with `examples/auction`. */
export async function auctionImage(folder: string): Promise<PodImage> {
  const image = await buildImage(folder, false, { APP: "examples/auction" });
  return { ...image, stopSignal: "SIGTERM", mounts: {} };
}

/** A copy of an image in `folder`, whose package is the last release. */
export function withLastRelease(image: PodImage, folder: string): PodImage {
  cpSync(image.folder, folder, { recursive: true, verbatimSymlinks: true });
  downgradePackage(join(folder, "app"));
  return { ...image, folder };
}

const startPostgres = `
if [ ! -e "$PGDATA/PG_VERSION" ]; then
  echo "$POSTGRES_PASSWORD" > /tmp/password
  initdb --username="$POSTGRES_USER" --pwfile=/tmp/password --auth=scram-sha-256 --encoding=UTF8
  echo "create database $POSTGRES_USER" | postgres --single postgres
  echo "host all all all scram-sha-256" >> "$PGDATA/pg_hba.conf"
fi
exec "$@" -c listen_addresses=0.0.0.0
`;

/** Stands in for the image `postgres`: the server of this machine, with the user, the folders and the variables of that image. */
export function postgresImage(folder: string): PodImage {
  mkdirSync(join(folder, "home/data"), { recursive: true });
  writeFileSync(join(folder, "passwd"), "postgres:x:999:999::/var/lib/postgresql:/bin/sh\n");

  return {
    folder,
    env: { PATH: `${binFolder()}:${path()}`, PGDATA: "/var/lib/postgresql/data" },
    workdir: "/",
    user: "0:0",
    entrypoint: ["sh", "-ec", startPostgres, "sh"],
    command: ["postgres"],
    health: [],
    stopSignal: "SIGINT",
    mounts: { "/etc/passwd": join(folder, "passwd"), "/var/lib/postgresql": join(folder, "home") },
  };
}
