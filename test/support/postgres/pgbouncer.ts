import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { freePort } from "../http.js";
import type { Server } from "../servers.js";
import { until } from "../wait.js";
import { psql, urlOf } from "./postgres.js";
import { postgresUser } from "./postgres-user.js";

/** Starts PgBouncer before a server. It listens on the loopback interface, and at a socket in the server's folder. */
export async function startPgBouncer(
  program: Server,
  { folder, port: serverPort = 5_432 }: { readonly folder: string; readonly port?: number },
  mode: "transaction" | "session" = "transaction",
  /** Lines of its configuration, which replace the defaults. */
  settings: readonly string[] = [],
) {
  const port = await freePort();
  const ini = `${folder}/bouncer-${port}.ini`;
  const users = `${folder}/bouncer-${port}.users`;

  writeFileSync(users, '"postgres" ""\n');
  writeFileSync(
    ini,
    `[databases]
* = host=${folder} port=${serverPort}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = ${port}
unix_socket_dir = ${folder}
auth_type = trust
auth_file = ${users}
pool_mode = ${mode}
default_pool_size = ${mode === "session" ? 20 : 2}
server_login_retry = 1
${settings.join("\n")}
`,
  );

  const child = spawn(program.path, [ini], {
    ...postgresUser,
    cwd: "/",
    stdio: ["ignore", "ignore", "pipe"],
  });
  let log = "";
  child.stderr.on("data", (chunk) => {
    log = (log + chunk).slice(-10_000);
  });

  const ended = once(child, "exit");
  const url = `${urlOf(folder, "postgres")}&port=${port}`;
  await until(() => psql(url, "").then(() => true), "PgBouncer is ready");
  // Until then, that client counts against `max_client_conn`.
  await until(() => log.includes("client close request"), "PgBouncer has seen psql leave");

  async function end(): Promise<void> {
    child.kill("SIGKILL");
    await ended;
  }
  return { port, end };
}
