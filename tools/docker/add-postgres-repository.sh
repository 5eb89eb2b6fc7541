#!/bin/sh
# Takes the place of the script that adds the package repository of Postgres. It installs Debian's client, and an empty package
# that provides the names of the newer ones. So the Dockerfile runs unchanged, but the pg_dump of such an image has version 15.
set -eu
apt-get install -y --no-install-recommends postgresql-client
mkdir -p /tmp/stand-in/DEBIAN
cat >/tmp/stand-in/DEBIAN/control <<END
Package: postgresql-client-stand-in
Version: 1
Architecture: all
Maintainer: DAS Node
Provides: postgresql-client-17, postgresql-client-18
Description: stand-in for the clients from the repository of Postgres
END
dpkg-deb --build /tmp/stand-in
dpkg --install /tmp/stand-in.deb
rm -r /tmp/stand-in /tmp/stand-in.deb
