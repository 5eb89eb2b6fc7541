#!/bin/bash
# Runs a Docker engine that needs no image registry, and that shares nothing with another engine on this machine. It needs root.
#
#   local-docker.sh build FOLDER STAND-INS CLONE   imports the stand-ins of build-stand-ins.sh, and builds the images of infra/Dockerfile
#   local-docker.sh serve FOLDER                   prints "ready", and runs the engine until the standard input ends
#   local-docker.sh enter FOLDER COMMAND…          runs a command that reaches that engine and its published ports
#
# After CLONE, `build` accepts folders of the clone whose Dockerfile begins with Debian 12, and builds them too.
# FOLDER gets all files of the engine. A build uses the network of this machine, because it downloads packages. `serve` has a network of
# its own without a way out. `docker compose up --build` works there too, because it finds each step in the cache of that build.
set -euo pipefail
action=$1 folder=$2
shift 2
export PATH=$PATH:/usr/sbin DOCKER_HOST=unix://$folder/socket DOCKER_CONFIG=$folder/config
# Unlike BuildKit, the classic builder uses a cached step whichever network that step had.
export DOCKER_BUILDKIT=0

# Starts the script again in namespaces of its own, so that no process and no mount survives it.
isolate() {
  [ $$ = 1 ] || exec unshare --mount --pid --fork --mount-proc --kill-child "$@"
}

start_engine() {
  mkdir -p "$folder"
  group=das-test-$RANDOM$RANDOM
  # Where /etc/resolv.conf leads into /run, the build still needs that file.
  mount --mkdir -t tmpfs run /run/containerd
  mount --mkdir -t tmpfs run /run/docker
  dockerd --host "$DOCKER_HOST" --data-root "$folder/data" --pidfile /run/docker/pid --config-file <(echo '{}') \
    --cgroup-parent "/$group" --exec-opt native.cgroupdriver=cgroupfs "$@" >"$folder/log" 2>&1 </dev/null &
  engine=$!
  trap stop_engine EXIT
  trap exit INT TERM
  until docker info >/dev/null 2>&1; do
    kill -0 $engine || { cat "$folder/log" >&2 && exit 1; }
    sleep 0.1
  done
}

stop_engine() {
  docker ps --all --quiet | xargs --no-run-if-empty docker rm --force --volumes >/dev/null || :
  # A kept folder must pass only its images to the next test, which would otherwise find the data of this one.
  docker volume ls --quiet | xargs --no-run-if-empty docker volume rm >/dev/null || :
  kill $engine || :
  wait $engine || :
  find /sys/fs/cgroup -depth -type d -path "*/$group*" -delete
}

# tag_image NAME BASE INSTRUCTIONS
tag_image() {
  printf 'FROM %s\n%b\n' "$2" "$3" | docker build --quiet --tag "$1" -
}

find_image() { sed -n "s|^ *image: \($1:.*\)|\1|p" docker-compose.yml; }

import_stand_ins() {
  for name in node servers; do tar -c -C "$1/$name" . | docker import - "stand-in-$name"; done
  tag_image "$(find_image nats)" stand-in-servers 'ENTRYPOINT ["/usr/sbin/nats-server"]'
  tag_image "$(find_image postgres)" stand-in-servers 'ENTRYPOINT ["start-postgres.sh"]\nSTOPSIGNAL SIGINT'
  tag_image "$(find_image jaegertracing/jaeger)" stand-in-servers 'CMD ["jaeger-all-in-one", "--collector.zipkin.host-port=:9411"]'
}

# Adds the Prometheus of this machine to the image of the servers. Only the test of the metrics needs it.
import_prometheus() {
  local image context
  image=$(find_image prom/prometheus)
  if ! command -v prometheus >/dev/null || docker image inspect "$image" >/dev/null 2>&1; then return; fi
  context=$(mktemp -d)
  cp "$(command -v prometheus)" "$context"
  printf '%s\n' 'FROM stand-in-servers' 'COPY prometheus /usr/local/bin/' 'RUN install -d -o nobody /prometheus' 'USER nobody' \
    'ENTRYPOINT ["prometheus"]' 'CMD ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]' >"$context/Dockerfile"
  docker build --quiet --network none --tag "$image" "$context"
  rm -r "$context"
}

case $action in
  build)
    isolate "$0" build "$folder" "$@"
    # With these options, the engine changes nothing in the network of this machine.
    start_engine --bridge=none --iptables=false --ip-forward=false --ip-masq=false
    cd "$2"
    docker image inspect stand-in-servers >/dev/null 2>&1 || import_stand_ins "$1"
    # An earlier release names another image of Node.js.
    tag_image "$(awk '$1 == "FROM" { print $2; exit }' infra/Dockerfile)" stand-in-node 'CMD ["node"]'
    import_prometheus
    docker build --network host --file infra/Dockerfile --tag das-node .
    for context in "${@:3}"; do
      docker tag stand-in-node debian:bookworm-slim
      docker build --network host "$context"
    done
    ;;
  serve)
    if [ $$ != 1 ]; then echo $$ >"$folder/pid"; fi
    isolate --net "$0" serve "$folder"
    ip link set lo up
    start_engine
    echo ready
    cat >/dev/null
    ;;
  enter)
    mkdir -p "$DOCKER_CONFIG/cli-plugins"
    ln -sf "$(command -v docker-compose)" "$DOCKER_CONFIG/cli-plugins/"
    exec nsenter --target "$(cat "$folder/pid")" --net "$@"
    ;;
  *)
    sed -n '4,6s/^# *//p' "$0" >&2
    exit 2
    ;;
esac
