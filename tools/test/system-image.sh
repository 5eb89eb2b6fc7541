#!/bin/sh
# system-image.sh FOLDER SUITE builds a Debian that QEMU can boot: FOLDER/kernel, FOLDER/initrd and FOLDER/disk. It needs root.
# The system has systemd, AppArmor, NFS, an SSH server and Python, but no Node.js and no bubblewrap.
# At each boot, it mounts its second disk at /opt/test and runs the script `boot` there. So the tests can change without a new image.
set -eu
[ "$(id -u)" = 0 ] || { echo 'only root can build the image of a system' >&2; exit 1; }
mkdir -p "${1%/*}"
exec 9>"$1.lock"
flock 9
[ ! -e "$1" ] || exit 0
PATH=$PATH:/usr/sbin
draft=$1.draft root=$1.draft/root
rm -rf --one-file-system "$draft"
mkdir -p "$root/etc/dpkg/dpkg.cfg.d" "$root/etc/initramfs-tools/conf.d"
echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/test"
# An emulated processor would spend much of a boot on unpacking all drivers.
printf 'MODULES=list\nRESUME=none\n' >"$root/etc/initramfs-tools/conf.d/test"
# In their own namespaces, interrupted installations leave no mount and no process.
unshare --mount debootstrap --variant=minbase "$2" "$root"
printf '#!/bin/sh\nexit 101\n' >"$root/usr/sbin/policy-rc.d"
chmod +x "$root/usr/sbin/policy-rc.d"
mkdir -p "$root/usr/share/initramfs-tools/modules.d"
printf 'virtio_pci\nvirtio_blk\next4\ncrc32c\n' >"$root/usr/share/initramfs-tools/modules.d/test"
DEBIAN_FRONTEND=noninteractive unshare --mount --pid --kill-child --mount-proc="$root/proc" chroot "$root" sh -ec '
  apt-get install -qy --no-install-recommends linux-image-cloud-amd64 systemd-sysv udev dbus libpam-systemd dbus-user-session \
    apparmor nfs-kernel-server iproute2 procps openssh-server sudo python3 libstdc++6 libatomic1
  apt-get clean
  systemctl disable nfs-server
  rm -f /etc/systemd/system/timers.target.wants/*'
printf '#!/bin/sh -e\nmkdir -p /opt/test\nmount -o ro /dev/vdb /opt/test\nexec /opt/test/boot\n' >"$root/etc/rc.local"
chmod +x "$root/etc/rc.local"
: >"$root/etc/resolv.conf"
: >"$root/etc/machine-id"
cp "$root"/boot/vmlinuz-* "$draft/kernel"
cp "$root"/boot/initrd.img-* "$draft/initrd"
mke2fs -q -t ext4 -d "$root" "$draft/disk" 8G
rm -rf --one-file-system "$root"
mv "$draft" "$1"
