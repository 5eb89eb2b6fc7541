#!/bin/sh
# ordinary-user.sh HOME COMMAND… runs a command as a new user without sudo, in a copy of the current folder. It needs root, and a mount
# namespace of its own. The account exists only in that namespace, so it cannot stay behind.
set -eu
home=$1
shift
id=61235
cp -a . "$home/clone"
chown -hR $id:$id "$home"
{ cat /etc/passwd; echo "tester:x:$id:$id::$home:/bin/bash"; } > "$home.passwd"
{ cat /etc/group; echo "tester:x:$id:"; } > "$home.group"
chmod 644 "$home.passwd" "$home.group"
mount --bind "$home.passwd" /etc/passwd
mount --bind "$home.group" /etc/group
cd "$home/clone"
# The programs of a desktop have hundreds of threads, which the kernel counts against the user's limit of processes.
desktop='
import subprocess, sys, threading
for _ in range(500): threading.Thread(target=threading.Event().wait, daemon=True).start()
sys.exit(subprocess.call(sys.argv[1:]))'
exec setpriv --reuid=$id --regid=$id --clear-groups env -i HOME="$home" USER=tester LANG=C.UTF-8 \
  PATH="$(dirname "$(command -v node)"):/usr/local/bin:/usr/bin:/bin" python3 -c "$desktop" "$@"
