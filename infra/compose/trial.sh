#!/bin/bash
# Tries docker-compose.yml on the engine that DOCKER_HOST names, as the project das-trial, and deletes this project afterwards.
# It uses the image das-node, so run `docker compose build` first. CI does not run it.
# Usage: infra/compose/trial.sh [mqtt]
set -euo pipefail
cd "$(dirname "$0")/../.."
variant=${1:-}
export COMPOSE_PROJECT_NAME=das-trial COMPOSE_PROGRESS=quiet COMPOSE_ENV_FILES=${variant:+infra/compose/$variant.env}
results=$(mktemp)
trap '[ $? = 0 ] || docker compose logs --tail 10; docker compose down --volumes --timeout 1; rm "$results"' EXIT

step() { echo "[$SECONDS s] $*"; }
fail() { echo "failed: $*" >&2 && exit 1; }
das() { docker compose run --rm -T das "$@" < /dev/null; }
start() { docker compose up --wait --no-build "$@"; }
restart() { docker compose restart --no-deps "$1" && start --no-deps --no-recreate "$1"; }
list_workers() { das nodes --wide | awk '$1 !~ /^node-/ && / alive / { print $1 }' | sort; }

# Runs the arguments while a job runs. The job must return each result once, in order.
during_job() {
  : > "$results"
  das run --range 0:120 --command 'sleep 1; echo {}' > "$results" &
  local job=$!
  until das jobs | grep running > /dev/null; do kill -0 $job; done
  "$@"
  wait $job
  seq 0 119 | diff - "$results"
}

check_secrets() {
  local peek='cat /setup/admin/token /setup/nodes/* /setup/worker/invitation /data/credentials/* 2> /dev/null | wc -c; : {}'
  [ "$(das run --range 0:16 --network --command "$peek" | sort -u)" = 0 ] || fail 'a script has read a secret'
  for service in $(docker compose ps --services | grep -E '^(worker|bus|db)'); do
    docker compose exec -T "$service" sh -c 'test ! -e /setup/admin/token -a ! -e /setup/nodes/authority.json' ||
      fail "$service has the token or the authority"
  done
}

# Kills one service of node-1, and waits until the node has started it again.
kill_service() {
  docker compose exec -T node-1 timeout 60 sh -ec '
    old=$(cat "$1")
    kill -9 "$old"
    until new=$(cat "$1" 2> /dev/null) && [ "${new:-$old}" != "$old" ]; do sleep 0.1; done
  ' sh "/data/pids/node-1-$1.pid" || fail "node-1 has not restarted its $1"
}

kill_node() { docker kill "$(docker compose ps -q node-1)" > /dev/null; }
restart_nodes() { for node in node-1 node-2 node-3; do restart $node; done; }

step 'start'
start
step 'a job cannot read secrets'
check_secrets
step 'kill a service during a job'
during_job kill_service executor
if [ -z "$variant" ]; then
  step 'two workers'
  start --scale worker=2
  workers=$(list_workers)
  [ "$(wc -w <<< "$workers")" = 2 ] || fail "the workers are: $workers"
  step 'kill a node during a job'
  during_job kill_node
  start --no-deps node-1
  step 'restart the nodes in turn during a job'
  during_job restart_nodes
  step 'a killed worker keeps its name, even if its invitation is invalid'
  for id in $(das token list | awk '$2 == "invitation" { print $1 }'); do das token revoke "$id" > /dev/null; done
  docker compose kill worker
  start --no-deps --scale worker=2 worker
  [ "$(list_workers)" = "$workers" ] || fail 'the workers have changed'
  step 'a new container joins'
  docker compose rm --stop --force --volumes worker
  start
  [ -n "$(list_workers | grep -vF "$workers")" ] || fail 'no new worker has joined'
fi
step 'passed'
