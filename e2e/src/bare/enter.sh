#!/bin/sh
# enter.sh DEBIAN WORK CLONE NODE COMMAND runs a command as the user ada of a bare Debian that has only Node.js and npm.
# The caller provides new namespaces. WORK keeps the changes, a copy of the clone, and the socket of the mirror, which becomes port 80.
set -eu
debian=$1 work=$2 clone=$3 node=$4 root=$2/root
mkdir -p "$root" "$work/upper" "$work/overlay"
mount -t overlay overlay -o "lowerdir=$debian,upperdir=$work/upper,workdir=$work/overlay" "$root"
if [ ! -d "$work/clone" ]; then
  mkdir -p "$work/clone/node_modules" "$root/usr/local/lib/node_modules" "$root$clone"
  tar -C "$clone" --format=posix --anchored --exclude=./node_modules --exclude=./docs/node_modules --exclude='./.git' --exclude=./.nx \
    --exclude=./.ci --exclude=./coverage --owner=1600 --group=1600 --numeric-owner -c . | tar -C "$work/clone" -x
  cp "$node" "$root/usr/local/bin/node"
  # The official build needs this library. The bare Debian lacks it, because the Node.js that das sends to an SSH host must not need it.
  ldd "$node" | awk '/libatomic/ { print $3 }' | xargs -r cp -L -t "$root/usr/lib"
  cp -R "${node%/*}/../lib/node_modules/npm" "$root/usr/local/lib/node_modules"
  ln -s ../lib/node_modules/npm/bin/npm-cli.js "$root/usr/local/bin/npm"
  # The SSH server has brought these.
  rm "$root/usr/bin/ps" "$root/usr/bin/pgrep" "$root/usr/bin/pkill"
  echo 127.0.0.1 localhost >"$root/etc/hosts"
  chroot "$root" /usr/sbin/useradd --create-home --uid 1600 ada
fi
# At the same path, the build of the clone is up to date.
mount --bind "$work/clone" "$root$clone"
mkdir -p "$clone/node_modules/.cache"
mount --bind -o ro "$clone/node_modules" "$root$clone/node_modules"
mount -t tmpfs tmpfs "$root$clone/node_modules/.cache"
mkdir -p "$root/run/mirror"
mount --bind "$work/mirror" "$root/run/mirror"
mount --rbind /dev "$root/dev"
mount -t tmpfs tmpfs "$root/dev/shm"
mount -t proc proc "$root/proc"
# Unlike chroot, this lets the user create namespaces.
cd "$root"
PATH=/usr/local/bin:/usr/bin:/usr/sbin
pivot_root . mnt
cd "$clone"
umount -l /mnt
ip link set lo up
env -i PATH=$PATH node -e '
const env = { HOME: "/home/ada", PATH: "/usr/local/bin:/usr/bin", LANG: "C.UTF-8", npm_config_update_notifier: "false" };
env.DAS_CONDA_MIRROR = env.DAS_DEBIAN_MIRROR = "http://127.0.0.1";
const forward = (client) => stream.pipeline(client, net.connect("/run/mirror/socket"), client, () => undefined);
net.createServer(forward).listen(80, "127.0.0.1", () =>
  child_process.spawn("sh", ["-ec", process.argv[1]], { uid: 1600, gid: 1600, env, stdio: "inherit" })
    .on("exit", (code) => process.exit(code ?? 1)));
' "$5" &
# As process 1, this shell collects the orphans while it waits.
wait $!
