#!/bin/sh
# Takes the place of the script that adds the package repository of Postgres. It links the programs for backups that build-stand-ins.sh
# has installed, and installs an empty package that provides the names of the clients. So the Dockerfile runs unchanged.
set -eu
mkdir -p /usr/lib/postgresql/17/bin
ln -s /opt/postgres/bin/pg_dump /opt/postgres/bin/pg_restore /usr/lib/postgresql/17/bin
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
