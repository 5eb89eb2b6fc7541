#!/bin/sh
# Runs as root at each boot of a virtual machine. The command line of the kernel has the name and the address of the machine.
set -eu
# After a failure, the machine would never answer. The test notices its end, and shows its console.
exec 2>/dev/console
trap '[ $? = 0 ] || poweroff -ff' EXIT
read_argument() { tr ' ' '\n' </proc/cmdline | sed -n "s/^test\.$1=//p"; }
name=$(read_argument name) address=$(read_argument address)
hostname "$name"
if [ ! -e /home/bob ]; then
  printf '127.0.0.1 localhost\n%s %s\n' "$address" "$name" >/etc/hosts
  useradd --create-home --uid 1600 --shell /bin/bash --password '*' bob
  # The tests follow the hints that begin with sudo.
  echo 'bob ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/bob
  for home in /root /home/bob; do
    cp -R /opt/test/.ssh "$home"
    chown -R --reference "$home" "$home/.ssh"
  done
  sync
fi
# udev may not have loaded the driver yet.
modprobe virtio_net
# The machine answers only when it is ready.
ip address add "$address/24" dev eth0
ip link set eth0 up
