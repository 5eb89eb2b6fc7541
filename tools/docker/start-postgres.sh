#!/bin/sh
# The entry point of the stand-in for the image of Postgres. It has those features of the official one that the Compose files use:
# POSTGRES_PASSWORD_FILE, and the SQL files that run once in a new database.
set -eu
export PATH=/usr/lib/postgresql/17/bin:$PATH PGDATA=/var/lib/postgresql/data
as_postgres='setpriv --reuid postgres --regid postgres --init-groups'
install -d -o postgres -g postgres -m 700 $PGDATA
install -d -o postgres -g postgres /run/postgresql

if [ ! -e $PGDATA/PG_VERSION ]; then
  install -o postgres -m 600 "$POSTGRES_PASSWORD_FILE" /dev/shm/password
  $as_postgres initdb --encoding UTF8 --auth-local trust --auth-host scram-sha-256 --pwfile /dev/shm/password
  rm /dev/shm/password
  $as_postgres pg_ctl start --wait --options '-c listen_addresses='
  for file in /docker-entrypoint-initdb.d/*.sql; do $as_postgres psql --set ON_ERROR_STOP=1 --file "$file"; done
  $as_postgres pg_ctl stop --wait
  echo "listen_addresses = '*'" >>$PGDATA/postgresql.conf
fi
exec $as_postgres "$@"
