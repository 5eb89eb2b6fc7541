#!/bin/sh
# unpack-prometheus.sh FOLDER puts Debian's prometheus and promtool into FOLDER. An installation of the package would start a server, and
# the package of conda-forge has no promtool.
set -eu
umask 022
mkdir -p "$(dirname "$1")"
draft=$(mktemp -d "$1.XXXXXX")
trap 'rm -rf "$draft"' EXIT
cd "$draft"

unpack() {
  apt-get -qq -o APT::Sandbox::User="$(id -un)" download "$1"
  dpkg-deb --extract "$1"_*.deb .
}

unpack prometheus
# Since Debian 13, promtool has a package of its own.
[ -e usr/bin/promtool ] || unpack promtool
[ -e "$1" ] || mv usr/bin "$1"
