import { join } from 'node:path';
import type { ServerMember, ServerRecord } from '@das/contracts';
import { formatAddress } from '@das/kernel';
import {
  type ServerFiles,
  createServerSettings,
  listAddresses,
  loginSeconds,
  nodeRole,
  serverPorts,
  superuser,
} from '@das/embedded-servers';
import { commitSettings, keptWalBytes } from './core/server-plan.js';

/** Without these settings, a standby can neither follow a database nor rewind it. */
export const walSettings = { wal_level: 'replica', wal_log_hints: 'on', max_wal_senders: 10 } as const;

export const formatUrl = (address: string, port: number): string => `https://${formatAddress(address, port)}`;

/** Returns the arguments of etcd. It uses `members` only at its first start. */
export function listEtcdArguments(self: ServerMember, members: readonly ServerMember[], files: ServerFiles): string[] {
  const clients = formatUrl(self.address, serverPorts.etcd);
  const peers = formatUrl(self.address, serverPorts.etcdPeers);
  const formatMember = ({ name, address }: ServerMember): string =>
    `${address === self.address ? self.name : name}=${formatUrl(address, serverPorts.etcdPeers)}`;
  const tls = { 'cert-file': files.certificate, 'key-file': files.key, 'trusted-ca-file': files.ca };
  const flags = {
    name: self.name,
    'data-dir': files.etcd,
    'listen-client-urls': clients,
    'advertise-client-urls': clients,
    'listen-peer-urls': peers,
    'initial-advertise-peer-urls': peers,
    'initial-cluster': members.map(formatMember).join(','),
    'initial-cluster-state': isAlone(self, members) ? 'new' : 'existing',
    'pre-vote': true,
    // Half as many heartbeats as by default (ms). A lost leader is still noticed after the default of 1 s.
    'heartbeat-interval': 200,
    'auto-compaction-retention': 1,
    // By default, etcd keeps 100,000 changes in memory.
    'snapshot-count': 10_000,
    'client-cert-auth': true,
    'peer-client-cert-auth': true,
    ...tls,
    ...Object.fromEntries(Object.entries(tls).map(([name, file]) => [`peer-${name}`, file])),
  };
  return Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
}

/** Returns whether no other machine has joined. */
export const isAlone = (self: ServerMember, members: readonly ServerMember[]): boolean =>
  members.every(({ address }) => address === self.address);

/** Returns the lines that join a NATS server to the others. A server finds later machines when they connect to it. */
export function renderNatsRoutes(record: ServerRecord, files: ServerFiles): string {
  const text = JSON.stringify;
  const [own, ...others] = listAddresses(record).map((address) => formatAddress(address, serverPorts.natsRoutes));
  const tls = `cert_file: ${text(files.certificate)}, key_file: ${text(files.key)}, ca_file: ${text(files.ca)}`;
  const routes = text(others.map((other) => `tls://${other}`));
  return [
    `cluster { name: das, listen: ${text(own)}, routes: ${routes}, tls { ${tls}, verify: true, timeout: 10 },`,
    // Until the route to a lost machine is closed, a third of all requests get no reply.
    '  ping_interval: "1s", ping_max: 2 }',
    // Clients get more time, because a busy node replies late.
    'ping_interval: "2s"',
  ].join('\n');
}

/** The settings that all machines share through etcd. Times without a unit are in seconds. */
const createSharedSettings = (postgresVersion: number) => ({
  ttl: 20,
  loop_wait: 1,
  retry_timeout: 5,
  primary_start_timeout: 10,
  ...commitSettings,
  // Only its size limits the WAL that is kept for a machine that is away.
  member_slots_ttl: 365 * 86_400,
  postgresql: {
    use_pg_rewind: true,
    use_slots: true,
    remove_data_directory_on_rewind_failure: true,
    // A power cut can empty the settings that Patroni has just written. The recovery then turns `wal_log_hints` off, so no rewind is tried.
    remove_data_directory_on_diverged_timelines: true,
    parameters: {
      ...createServerSettings(postgresVersion),
      ...walSettings,
      // Each of the three machines can run five results-stores.
      max_connections: 200,
      authentication_timeout: loginSeconds,
      wal_keep_size: '256MB',
      max_slot_wal_keep_size: `${keptWalBytes / 2 ** 20}MB`,
      // A copy of the database fills the network. With 3 s, its stream of WAL timed out, and the copy started again forever.
      wal_sender_timeout: '10s',
      wal_receiver_timeout: '10s',
      wal_receiver_status_interval: '1s',
      wal_retrieve_retry_interval: '500ms',
    },
  },
});

/** Returns the configuration of Patroni, as JSON, which is valid YAML. It contains a password. `bin`: the folder of Postgres' programs. */
export function renderPatroni(record: ServerRecord, files: ServerFiles, bin: string): string {
  const { name, address, members, passwords } = record;
  const { ca, certificate, key } = files;
  const listenOn = (port: number) => ({
    listen: formatAddress(address, port),
    connect_address: formatAddress(address, port),
  });
  const tls = { sslmode: 'verify-full', sslrootcert: ca, sslcert: certificate, sslkey: key };
  const login = { username: superuser, password: passwords.admin, ...tls };
  const identity = { certfile: certificate, keyfile: key };
  const etcd = { hosts: [formatAddress(address, serverPorts.etcd)], use_proxies: true, protocol: 'https' };
  const configuration = {
    scope: 'das',
    name,
    log: { deduplicate_heartbeat_logs: true },
    restapi: { ...listenOn(serverPorts.patroni), ...identity, cafile: ca, verify_client: 'required' },
    ctl: { ...identity, cacert: ca },
    etcd3: { ...etcd, cacert: ca, cert: certificate, key },
    watchdog: { mode: 'off' },
    // Without this section, a machine with an empty disk can never create a second database.
    ...(isAlone(record, members) && { bootstrap: { dcs: createSharedSettings(record.postgresVersion) } }),
    postgresql: {
      ...listenOn(serverPorts.postgres),
      data_dir: files.data,
      bin_dir: bin,
      pgpass: join(files.postgres, 'pgpass'),
      authentication: { superuser: login, replication: login },
      basebackup: { checkpoint: 'fast' },
      parameters: {
        unix_socket_directories: '',
        ssl: 'on',
        ssl_ca_file: ca,
        ssl_cert_file: certificate,
        ssl_key_file: key,
      },
      pg_hba: [
        `hostssl postgres ${nodeRole} all scram-sha-256`,
        `hostssl all,replication ${superuser} all scram-sha-256 clientcert=verify-ca`,
      ],
    },
  };
  return `${JSON.stringify(configuration, undefined, 2)}\n`;
}
