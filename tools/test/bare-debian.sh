#!/bin/sh
# bare-debian.sh FOLDER builds the root of a minimal Debian 13 with an SSH server, and without Python and Node.js. It needs root.
set -eu
[ "$(id -u)" = 0 ] || { echo 'only root can build a bare Debian' >&2; exit 1; }
exec 9>"$1.lock"
flock 9
[ ! -e "$1" ] || exit 0
rm -rf --one-file-system "$1.draft"
# In its own namespace, an interrupted debootstrap leaves no mount. The builds of Node.js need libstdc++6.
PATH=$PATH:/usr/sbin unshare --mount debootstrap --variant=minbase --include=openssh-server,tcsh,iproute2,libstdc++6 trixie "$1.draft"
rm -f "$1".draft/var/cache/apt/archives/*.deb
mv "$1.draft" "$1"
