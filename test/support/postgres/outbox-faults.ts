/** SQL that ends the session which first runs `when`, such as `before delete on simurgh.outbox`. A sequence isn't rolled back. */
export function dropOnce(when: string, isAtCommit = false): string {
  const trigger = isAtCommit
    ? `constraint trigger drop_once ${when} deferrable initially deferred`
    : `trigger drop_once ${when}`;

  return `create sequence attempts;
    create function drop_once() returns trigger language plpgsql as $$
    begin
      if nextval('attempts') = 1 then perform pg_terminate_backend(pg_backend_pid()), pg_sleep(1); end if;
      return coalesce(new, old);
    end $$;
    create ${trigger} for each row execute function drop_once()`;
}

/** SQL that adds a role with the grants that the outbox needs, and no more. */
export function leastRole(role: string): string {
  return `create role ${role} login;
    grant usage on schema simurgh to ${role};
    grant select, insert, delete on simurgh.outbox, simurgh.committed, simurgh.rejected to ${role}`;
}
