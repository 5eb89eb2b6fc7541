#!/bin/bash
# boot-machine.sh NAME FOLDER HOME [ROOT] is the first process of a test machine. It ends with its standard input, and so does the machine.
# Without ROOT, the machine sees the programs of this one, the clone in $CLONE, and the Node.js in $NODE_JS.
set -eu
name=$1 folder=$2 home=$3 root=
hostname "$name"
mkdir -p "$folder"/{tmp,vartmp,dev,upper,work,root}
chmod 1777 "$folder/tmp" "$folder/vartmp"
if [ $# = 4 ]; then
  root=$folder/root
  mount -t overlay overlay -o "lowerdir=$4,upperdir=$folder/upper,workdir=$folder/work" "$root"
  mount --rbind /dev "$root/dev"
  mount -t sysfs sysfs "$root/sys"
  mount -t proc proc "$root/proc"
  cp "$folder/hosts" "$root/etc/hosts"
  tr -d - </proc/sys/kernel/random/uuid >"$root/etc/machine-id"
else
  { grep -v -e '^ada:' -e '^amy:' -e ':x:150[01]:' /etc/passwd; printf '%s:x:%s:%s::/home/%s:/bin/bash\n' ada 1500 1500 ada amy 1501 1501 amy; } >"$folder/passwd"
  for file in passwd hosts; do mount --bind "$folder/$file" "/etc/$file"; done
  mkdir -p "$home"/.{clone,bin}
  touch "$home/.bin/node"
  ln -sf ../.clone/dist/das.js "$home/.bin/das.js"
  printf '#!/bin/sh\nexec node -- /home/.bin/das.js "$@"\n' >"$home/.bin/das"
  chmod -R a+rx "$home/.bin"
  mount --bind -o ro "$CLONE" "$home/.clone"
  mount --bind -o ro "$NODE_JS" "$home/.bin/node"
fi
# Only root may open /dev/fuse on some machines.
mount -t tmpfs devices "$folder/dev"
mknod -m 666 "$folder/dev/fuse" c 10 229
mount --bind "$folder/dev/fuse" "$root/dev/fuse"
mount -t tmpfs shm "$root/dev/shm"
mount --rbind "$home" "$root/home"
cd "$folder"
mount --no-canonicalize --bind vartmp "$root/var/tmp"
mount --no-canonicalize --bind tmp "$root/tmp"
# The kernel refuses user namespaces after chroot.
if [ -n "$root" ]; then cd "$root" && pivot_root . mnt && umount -l /mnt; fi
cd /
echo booted
# bash reaps the orphans of the machine while it waits.
exec bash --norc -c 'cat <&0 & wait'
