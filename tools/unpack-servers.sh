#!/bin/sh
# `sh unpack-servers.sh [FOLDER]` unpacks Patroni, etcd and nats-server of Debian 13 into FOLDER, and prints the folder of the programs.
# It works on Debian 12 and 13, needs no root, installs no package and starts no server. apt verifies signatures and checksums.
set -eu
umask 022
fail() { echo "unpack-servers: $*" >&2; exit 1; }

# `das` searches these two folders. The servers of root run as another user, who cannot read the home of root.
if [ "$(id -u)" -eq 0 ]; then folder=/opt/das-servers; else folder=$HOME/.local/share/das-servers; fi
folder=$(realpath -m "${1:-$folder}")
[ -z "$(ls -A "$folder" 2>/dev/null)" ] || [ -e "$folder/.das-servers" ] || fail "$folder contains other files; choose another folder"

suite=$(. /etc/os-release && echo "${VERSION_CODENAME:-}")
case $suite in bookworm | trixie) ;; *) fail "this script needs Debian 12 or 13; see $(realpath -m "$0/../../docs/guides/cluster/replication.md")" ;; esac
[ -x /usr/bin/python3 ] || fail 'Patroni needs the Python of Debian; as root, run: apt-get install python3'

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 1' HUP INT TERM
chmod 755 "$work"
mkdir -p "$work/lists/partial" "$work/archives/partial"
run_apt() {
  apt-get -qq -o Dir::Etc::SourceList="$work/sources.list" -o Dir::Etc::SourceParts=- -o Dir::State::Lists="$work/lists" \
    -o Dir::Cache="$work" -o Debug::NoLocking=true -o Acquire::Retries=2 -o Acquire::Languages=none \
    -o APT::Default-Release="$suite" "$@" >"$work/log" 2>&1
}

# Other makers also name their sources after the suite. Debian's mirror is the first one that has Debian 13 with Debian's signature.
mirror=
for address in $(apt-get indextargets --no-release-info --format '$(RELEASE) $(REPO_URI)' |
  awk -v suite="$suite" '($1 == suite || $1 ~ /^(old)*stable$/) && !seen[$2]++ { print $2 }'); do
  for name in "$suite" trixie; do
    echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $address $name main"
  done | uniq >"$work/sources.list"
  if run_apt update --error-on=any; then mirror=$address && break; fi
done
[ -n "$mirror" ] || fail "no source of apt offers Debian 13; as root, run: apt-get update && apt-get install debian-archive-keyring
$(cat "$work/log" 2>/dev/null)"

# The libraries of Patroni must match this machine's Python, so they come from its own suite. apt omits those that are installed.
# If the machine has pyOpenSSL, python3-etcd checks certificates with it, which needs python3-idna.
cd "$work/archives"
run_apt install --download-only --yes --no-install-recommends --no-upgrade python3-click python3-dateutil python3-etcd \
  python3-idna python3-prettytable python3-psutil python3-psycopg2 python3-urllib3 python3-yaml || fail "$(cat "$work/log")"
run_apt download patroni/trixie python3-ydiff/trixie etcd-server/trixie etcd-client/trixie nats-server/trixie || fail "$(cat "$work/log")"

mkdir -p "$folder/bin"
touch "$folder/.das-servers"
rm -rf "$folder/usr" "$folder/etc" "$folder/lib" "$folder/var"
for package in ./*.deb; do dpkg-deb --extract "$package" "$folder"; done
ln -sf ../usr/bin/etcd ../usr/bin/etcdctl ../usr/sbin/nats-server "$folder/bin"
libraries=$folder/usr/lib/python3/dist-packages
/usr/bin/python3 -m compileall -qq "$libraries" || true
for program in patroni patronictl; do
  cat >"$folder/bin/$program" <<END
#!/bin/sh
root=\$(dirname "\$(realpath "\$0")")/..
export PYTHONPATH="\$root/usr/lib/python3/dist-packages" LD_LIBRARY_PATH="\$root/usr/lib/$(uname -m)-linux-gnu"
exec /usr/bin/python3 -s "\$root/usr/bin/$program" "\$@"
END
  chmod 755 "$folder/bin/$program"
done
"$folder/bin/patroni" --version >&2
echo "$folder/bin"
