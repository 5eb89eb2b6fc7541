import { chown, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { findPostgres } from '@das/embedded-servers';
import type { ControlPlane } from './control-plane.js';
import { type ApiObject, listKind } from './objects.js';

/** ID of an ordinary user. The user must have a name, because initdb requires one. */
const owner = 65_534;

/**
 * Replaces the operator CloudNativePG with one Postgres on the host `db`, which accepts only TLS. Like the operator, it creates the database
 * and its owner, the Secret `<cluster>-ca` and the service `<cluster>-rw`.
 */
export async function provideDatabase(plane: ControlPlane, objects: readonly ApiObject[]): Promise<void> {
  const [{ metadata, spec }] = listKind(objects, 'Cluster') as [ApiObject<'Cluster'>];
  const { database, owner: role, secret } = spec.bootstrap.initdb;
  const { data } = listKind(objects, 'Secret').find((each) => each.metadata.name === secret.name)!;
  const password = Buffer.from(data!['password']!, 'base64').toString();
  const folder = join(plane.folder, 'db');
  const service = `${metadata.name}-rw`;
  await mkdir(folder);
  await chown(folder, owner, owner);
  await writeFile(join(folder, 'hba'), 'hostssl all all all scram-sha-256\n');
  const subject = `-subj /CN=${service} -addext subjectAltName=DNS:${service}`;
  await plane.ask(`set -e
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes ${subject} -keyout db/key -out db/ca.crt
    chown ${owner} db/key
    kubectl create secret generic ${metadata.name}-ca --from-file db/ca.crt
    kubectl create service clusterip ${service} --tcp 5432`);
  const bin = await findPostgres({ bin: process.env['DAS_PG_BIN'], path: process.env['PATH'] });
  const settings =
    'listen_addresses=* unix_socket_directories= fsync=off ssl=on ssl_cert_file=/tmp/ca.crt ssl_key_file=/tmp/key';
  const script = `cd /tmp
    ${bin}/initdb -D data --no-sync -E UTF8
    printf '%s\\n' "create role ${role} login password '${password}'" 'create database ${database} owner ${role}' |
      ${bin}/postgres --single -D data postgres
    exec ${bin}/postgres -D data -c hba_file=/tmp/hba -c ${settings.replaceAll(' ', ' -c ')}`;
  const user = `setpriv --reuid ${owner} --regid ${owner} --clear-groups`.split(' ');
  const mounts = [
    '--dev-bind',
    '/',
    '/',
    '--perms',
    '1777',
    '--tmpfs',
    '/dev/shm',
    '--bind',
    folder,
    '/tmp',
    '--chdir',
    '/',
  ];
  plane.serve('db', [...user, 'sh', '-efc', script], mounts);
}
