#!/bin/sh
# build-stand-ins.sh FOLDER builds the file systems that take the place of the public images, for a machine that reaches no image
# registry. It uses only packages of Debian and conda-forge, and needs root. local-docker.sh turns these folders into images:
#   FOLDER/node     Debian 12 with Node.js 26 and npm. Like the official image, it has no Python and no bubblewrap.
#   FOLDER/servers  Debian 13 with Postgres 17, NATS 2.10 and Jaeger 1.31.
set -eu
[ "$(id -u)" = 0 ] || { echo 'only root can build the stand-ins for images' >&2; exit 1; }
exec 9>"$1.lock"
flock 9
[ ! -e "$1" ] || exit 0
PATH=$PATH:/usr/sbin
here=$(dirname "$0")
draft=$1.draft

# install_debian ROOT SUITE PACKAGES
install_debian() {
  mkdir -p "$1/etc/dpkg/dpkg.cfg.d" "$1/etc/postgresql-common/createcluster.d"
  echo force-unsafe-io >"$1/etc/dpkg/dpkg.cfg.d/stand-in"
  echo 'create_main_cluster = false' >"$1/etc/postgresql-common/createcluster.d/stand-in.conf"
  # In its own namespace, an interrupted debootstrap leaves no mount.
  unshare --mount debootstrap --variant=minbase --include="$3" "$2" "$1"
  printf '#!/bin/sh\nexit 101\n' >"$1/usr/sbin/policy-rc.d"
  chmod +x "$1/usr/sbin/policy-rc.d"
  rm -f "$1"/var/cache/apt/archives/*.deb
}

# install_conda ROOT PACKAGE PROGRAMS…
install_conda() {
  root=$1 package=$2
  shift 2
  micromamba create --yes --quiet --always-copy --channel conda-forge --prefix "$root/opt/conda" --relocate-prefix /opt/conda "$package"
  for program; do ln -s "/opt/conda/bin/$program" "$root/usr/local/bin/$program"; done
}

build_node() {
  root=$draft/node
  install_debian "$root" bookworm libstdc++6
  install_conda "$root" nodejs=26 node npm npx
  chroot "$root" useradd --uid 1000 --create-home node
  # npm must trust what this machine trusts, because a proxy may have its own certificate.
  cp -L /etc/ssl/certs/ca-certificates.crt "$root/root/ca.crt"
  echo 'cafile=/root/ca.crt' >"$root/root/.npmrc"
  # The diversion keeps this file in place when the Dockerfile installs postgresql-common.
  script=/usr/share/postgresql-common/pgdg/apt.postgresql.org.sh
  chroot "$root" dpkg-divert --local --no-rename $script
  install -D "$here/add-postgres-repository.sh" "$root$script"
  micromamba create --yes --quiet --always-copy --channel conda-forge --prefix "$root/opt/postgres" --relocate-prefix /opt/postgres postgresql=17
}

build_servers() {
  root=$draft/servers
  install_debian "$root" trixie postgresql-17,nats-server,wget
  install_conda "$root" jaeger-all-in-one=1.31 jaeger-all-in-one
  install "$here/start-postgres.sh" "$root/usr/local/bin/"
}

rm -rf --one-file-system "$draft"
build_node
build_servers
mv "$draft" "$1"
