#!/bin/bash
# run-container.sh FOLDER ROOT runs sshd at 10.63.0.2, in a Docker container with default settings, until its standard input ends.
# The image has the files of ROOT and of FOLDER/files. The script needs its own namespaces for the network, for mounts and for processes.
set -eu
cd "$1"
group=das-test-$RANDOM$RANDOM
stop() {
  docker rm -f host >/dev/null || :
  kill $!
  wait
  find /sys/fs/cgroup -maxdepth 2 -name $group -prune -exec rmdir {} +
}
mount -t tmpfs run /run
dockerd --data-root "$PWD/data" --cgroup-parent /$group --exec-opt native.cgroupdriver=cgroupfs --iptables=false --bip 10.63.0.1/24 >log 2>&1 &
trap stop EXIT
until docker info >/dev/null 2>&1; do
  kill -0 $! || { cat log >&2 && exit 1; }
  sleep 0.1
done
mkdir image
mount -t overlay image -o "lowerdir=$PWD/files:$2" image
tar -c -C image . | docker import - host >/dev/null
docker run -d --name host host sh -c 'mkdir -p /run/sshd; exec /usr/sbin/sshd -D' >/dev/null
cat
