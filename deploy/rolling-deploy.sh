#!/usr/bin/env bash
# Replaces the nodes of docker-compose.yml without downtime. `docker compose up` would stop all of them before it starts a new one.
set -euo pipefail

readonly USAGE="Usage: rolling-deploy.sh [options of docker compose]

Options replace the default, which is: --file deploy/docker-compose.yml
READY_TIMEOUT is how many seconds each new node has to become ready (default: 90)."

readonly READY_TIMEOUT=${READY_TIMEOUT:-90}
# Gives HAProxy time to find the new nodes, and a broken release time to crash.
readonly SETTLE_SECONDS=10
# haproxy.cfg has room for 20 nodes, old and new together.
readonly NODES_MAX=10
readonly ADD_NODES=(up --detach --no-deps --no-recreate)

case ${1-} in
  "") set -- --file "$(dirname "$0")/docker-compose.yml" ;;
  -h | --help) echo "$USAGE" && exit ;;
esac
readonly compose_options=("$@")

compose() {
  docker compose "${compose_options[@]}" "$@"
}

fail() {
  echo "rolling-deploy: $1" >&2
  exit 1
}

# --no-recreate only protects containers from their own changes. Compose still stops them to replace a network or a volume, and a
# renamed network would separate the new nodes from HAProxy. A dry run shows all of that.
require_only_new_nodes() {
  local containers plan obstacles
  # Stopped nodes count too, or the plan would be to scale down.
  containers=$(compose ps --all --quiet node | wc -l)
  plan=$(compose --dry-run --ansi never --progress plain "${ADD_NODES[@]}" --pull never --scale "node=$((containers + 1))" node </dev/null 2>&1) ||
    fail "the dry run has failed: $plan"

  obstacles=$(grep -E ' Network | (Stopping|Removing|Recreate)' <<<"$plan") || return 0
  fail "nothing was changed, because Compose would do more than add nodes:
$obstacles
A rolling deploy can't change a network or a volume, or remove a service. Undo that change, or apply it with downtime:
docker compose down, then docker compose up --build --wait, both with your --file. Back up a changed volume first.
To add a network without downtime, create it with docker network create, and declare it as external."
}

# The nodes that this deploy has created, including those that have exited. Containers of `docker compose run` aren't nodes.
new_nodes() {
  local containers
  containers=$(compose ps --all --quiet node) || return

  for container in $containers; do
    [[ $old == *$container* ]] && continue
    [[ $(docker inspect --format '{{index .Config.Labels "com.docker.compose.oneoff"}}' "$container") == False ]] || continue
    echo "$container"
  done
}

# Docker's health check only shows that the process is alive, so this asks /ready, as HAProxy does.
are_ready() {
  local check='fetch(`http://127.0.0.1:${process.env.HEALTH_PORT}/ready`, { signal: AbortSignal.timeout(5000) })
    .then(({ ok }) => process.exit(ok ? 0 : 1))'

  for node in "$@"; do
    docker exec "$node" node --eval "$check" &>/dev/null || return 1
  done
}

fail_if_crashed() {
  for node in "$@"; do
    [[ $(docker inspect --format '{{.State.Running}} {{.RestartCount}}' "$node") == "true 0" ]] || fail "a new node has crashed"
  done
}

wait_until_ready() {
  local deadline=$((SECONDS + READY_TIMEOUT))

  until are_ready "$@"; do
    fail_if_crashed "$@"
    ((SECONDS < deadline)) || fail "a new node isn't ready after $READY_TIMEOUT s"
    sleep 1
  done
}

require_healthy() {
  fail_if_crashed "$@"
  are_ready "$@" || fail "a new node is no longer ready"
}

# Fails unless only the old nodes are running afterwards.
remove_new_nodes() {
  for node in $(new_nodes); do
    docker logs --tail 20 "$node" >&2
    # This drains the node, which may already have clients.
    docker stop "$node" >/dev/null
    docker rm "$node" >/dev/null
  done

  [[ $(compose ps --quiet node) == "$old" ]]
}

roll_back() {
  # Neither a second Ctrl-C nor a closed terminal may leave both releases running.
  trap '' INT TERM HUP PIPE TTOU
  set +e
  echo "rolling-deploy: rolling back" >&2

  # docker handles Ctrl-C even if the shell ignores it, so it runs in a process group of its own.
  set -m
  remove_new_nodes &
  wait $! || fail "the rollback is incomplete: check docker compose ps"
  echo "rolling-deploy: the deploy was canceled, and the old nodes are still running" >&2
}

explain_unfinished_drain() {
  echo "rolling-deploy: the old nodes were told to stop, but not removed. To bring them back: docker start" $old >&2
}

[[ $READY_TIMEOUT =~ ^[1-9][0-9]*$ ]] || fail "READY_TIMEOUT must be a number of seconds, not $(printf %q "$READY_TIMEOUT")"

old=$(compose ps --quiet node)
[[ -n $old ]] || fail "no node is running: start them with docker compose up"
count=$(($(wc -l <<<"$old")))
((count <= NODES_MAX)) || fail "HAProxy has no room for $count more nodes: raise server-template in haproxy.cfg, and NODES_MAX here"
require_only_new_nodes

echo "replacing $count running nodes"
compose build node
# Otherwise, a rollback would remove the nodes of the other deploy.
[[ $(compose ps --quiet node) == "$old" ]] || fail "the nodes have changed during the build: is another deploy running?"
# Compose would restart stopped nodes instead of creating new ones.
compose rm --force node

# With these, the rollback waits for a running docker command, and begins even if docker has handled the signal.
trap 'exit 130' INT
trap 'exit 143' TERM
trap roll_back EXIT

# One at a time: HAProxy tries a new address before its first check, and retries a refused request only once.
for ((number = 1; number <= count; number++)); do
  echo "starting new node $number of $count"
  compose "${ADD_NODES[@]}" --scale "node=$((count + number))" node

  new=$(new_nodes)
  (($(wc -w <<<"$new") == number)) || fail "the service's containers have changed: is another deploy running?"
  wait_until_ready $new
done

echo "the new nodes are ready; watching them for $SETTLE_SECONDS s"
sleep "$SETTLE_SECONDS"
require_healthy $new

echo "draining the old nodes"
trap explain_unfinished_drain EXIT
# SIGTERM drains a node. `docker stop` waits for the service's stop_grace_period.
docker stop $old >/dev/null
# Only now do the new nodes have all clients.
require_healthy $new
trap - EXIT

docker rm $old >/dev/null
echo "deployed $count nodes"
