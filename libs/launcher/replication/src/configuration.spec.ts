import type { ServerRecord } from '@das/contracts';
import { createServerSettings, formatDatabaseUrl, listServerFiles } from '@das/embedded-servers';
import { listEtcdArguments, renderNatsRoutes, renderPatroni } from './configuration.js';

const files = listServerFiles('/home');
const first = { name: 'm1', address: '10.0.0.1' };
const second = { name: 'm2', address: '10.0.0.2' };
const record = {
  ...first,
  members: [first],
  passwords: { admin: 'a', node: 'n' },
  postgresVersion: 17,
} as ServerRecord;
const joined = { ...record, members: [first, second] };
const patroni = JSON.parse(renderPatroni(record, files, '/bin'));

describe('the servers of a machine', () => {
  const login = { sslmode: 'verify-full', sslrootcert: files.ca };

  it.each([
    ['let only server machines control Patroni', { restapi: { verify_client: 'required', cafile: files.ca } }],
    ['verify etcd', { etcd3: { protocol: 'https', cacert: files.ca } }],
    ['verify the other databases', { postgresql: { authentication: { superuser: login, replication: login } } }],
    ['trust only their own CA in Postgres', { postgresql: { parameters: { ssl: 'on', ssl_ca_file: files.ca } } }],
    ['confirm a commit only after a standby has it', { bootstrap: { dcs: { synchronous_mode: 'quorum' } } }],
    ['promote no standby from an earlier timeline', { bootstrap: { dcs: { check_timeline: true } } }],
  ])('%s', (_, settings) => expect(patroni).toMatchObject(settings));

  it('accept no login without TLS and a password, and no superuser without a certificate', () => {
    expect(patroni.postgresql.pg_hba).toEqual([
      'hostssl postgres das_node all scram-sha-256',
      'hostssl all,replication das all scram-sha-256 clientcert=verify-ca',
    ]);
  });

  it('never create a second database after another machine has joined', () => {
    expect(JSON.parse(renderPatroni(joined, files, '/bin'))).not.toHaveProperty('bootstrap');
    expect(listEtcdArguments(first, joined.members, files)).toContain('--initial-cluster-state=existing');
  });

  it.each(['', 'peer-'])('require --%sclient-cert-auth of etcd', (prefix) => {
    const flags = listEtcdArguments(first, joined.members, files);
    expect(flags).toContain(`--${prefix}client-cert-auth=true`);
    expect(flags).toContain(`--${prefix}trusted-ca-file=${files.ca}`);
    expect(flags.join(' ')).not.toContain('http:');
  });

  it('accept a route of NATS only with a certificate of their CA', () => {
    const routes = renderNatsRoutes(joined, files);
    expect(routes).toContain('routes: ["tls://10.0.0.2:6222"]');
    expect(routes).toContain(`ca_file: "${files.ca}", verify: true`);
  });

  it('are verified by the nodes that log in', () => {
    expect(Object.fromEntries(new URLSearchParams(formatDatabaseUrl('/home', joined).split('?')[1]))).toEqual(login);
  });
});

it.each(['fsync', 'synchronous_commit', 'full_page_writes'])('leaves %s of Postgres on', (name) => {
  for (const settings of [
    createServerSettings(18),
    patroni.postgresql.parameters,
    patroni.bootstrap.dcs.postgresql.parameters,
  ])
    expect(settings[name] ?? 'on').toBe('on');
});
