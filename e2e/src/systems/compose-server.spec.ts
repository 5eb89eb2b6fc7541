// @tier systems
// Follows the guide to Compose on a server. The tests share one cluster, and run in order.
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { JobView, NodeView } from '@das/contracts';
import { listBlocks, readPage } from '../pages/page.js';
import { dasProgram, lines, repository, until, writeFiles } from '../support/harness.js';
import { DockerEngine } from './docker-engine.js';

const engine = new DockerEngine();
/** An upgrade builds the image again (ms). */
const waitMs = 900_000;
const backups = join(engine.home, 'das-backups');
const owner = 4321;

/** Returns the first code block of a section. */
const readBlock = (section: string): string =>
  listBlocks(readPage('docs/guides/cluster/containers.md', section))[0]!.code;
const findLastBackup = (): string => join(backups, readdirSync(backups).sort().at(-1)!);

/** No registry is reachable, so containers that only wait take the places of Prometheus and Grafana. */
const idle = { image: 'postgres:17', entrypoint: ['sleep', 'infinity'], command: [], init: true };
const files = {
  'stand-ins.json': JSON.stringify({ services: { prometheus: idle, grafana: idle } }),
  // The package becomes a layer of the code, and `--env` is stored encrypted with a key from the token of the cluster.
  'ada/node_modules/triple/package.json': '{ "name": "triple", "version": "1.0.0", "main": "index.js" }',
  'ada/node_modules/triple/index.js': 'module.exports = (n) => 3 * n;',
  'ada/job.mjs': `import triple from 'triple';
export async function map(n) {
  while (n >= 4 && !(await fetch('http://gate:8000').catch(() => false))) await new Promise((end) => setTimeout(end, 500));
  return triple(n) + Number(process.env.OFFSET);
}`,
  'connect.mjs': `import { readFileSync } from 'node:fs';
import { connect, credsAuthenticator } from '${join(repository, 'node_modules/@nats-io/transport-node/index.js')}';
const authenticator = credsAuthenticator(readFileSync(process.argv[2]));
const options = { servers: '192.0.2.10:4222', authenticator, tls: { rejectUnauthorized: false } };
console.log(await connect(options).then((nats) => nats.close().then(() => 'accepted'), String));`,
};
const env = { COMPOSE_FILE: `docker-compose.yml:${engine.home}/stand-ins.json`, DAS_NODE_PROCESSES: 'single' };

const run = (text: string, more = {}) => engine.run(text, { ...env, ...more });
const admin = (words: string) => run(`docker compose run --rm das ${words}`);
/** Runs a line as the user Ada. She has only the command `das` and a home of her own. */
const asAda = (line: string) => run(`das() { node ${dasProgram} "$@"; }; cd ~/ada; export HOME=$PWD; ${line}`);
const readJob = async (id: string) => JSON.parse(await asAda(`das job ${id} --json`)) as JobView;

async function callApi<Reply>(method: string, path: string, body?: object): Promise<Reply> {
  const curl = `curl -sS --fail-with-body -k -H "Authorization: Bearer $DAS_TOKEN" -X ${method} "\${DAS_URL%%,*}/v1/${path}"`;
  return JSON.parse(
    await asAda(`eval "$(das env)"; ${curl} ${body ? `--json '${JSON.stringify(body)}'` : ''}`),
  ) as Reply;
}

/** Returns the jobs that the consumer group has not handled, and moves its position behind them. */
async function consumeJobs(): Promise<string[]> {
  const token = crypto.randomUUID();
  const group = 'consumer-groups/mail';
  const { lease } = await callApi<{ lease: { cursor: string } }>('PUT', `${group}/lease`, { token });
  const ended = await callApi<{ jobs: JobView[]; cursor: string }>('GET', `ended-jobs?after=${lease.cursor}`);
  await callApi('POST', `${group}/commit`, { token, cursor: ended.cursor, release: true });
  return ended.jobs.map(({ id }) => id);
}

async function runEcho(): Promise<string> {
  const id = await asAda('das run --detach echo ::: a b');
  expect(await asAda(`das results ${id} --follow`)).toBe('a\nb');
  return id;
}

const jobs = { handled: '', unhandled: '', unfinished: '' };

describe('a server', () => {
  beforeAll(async () => {
    await writeFiles(engine.home, files);
    await run('ip address add 192.0.2.10/32 dev lo; ln -s $PWD ~/das-node');
    await run(readBlock('Start the cluster'));
  }, waitMs);
  afterAll(() => run('docker rm --force gate; docker compose down --volumes --timeout 1'), waitMs);

  it(
    'runs the jobs of a user who logs in at the address of the server',
    async () => {
      const login = await run(readBlock('Let other machines in'));
      expect(login).toContain('https://192.0.2.10:8081');
      await asAda(login);
      await callApi('PUT', 'consumer-groups/mail', {});
      jobs.handled = await runEcho();
      expect(await consumeJobs()).toEqual([jobs.handled]);
      jobs.unhandled = await runEcho();
    },
    waitMs,
  );

  it(
    'makes a private backup while a job runs, and each night deletes the old ones',
    async () => {
      jobs.unfinished = await asAda('OFFSET=7 das run job.mjs --range 0:12 --network --env OFFSET --detach');
      await until('some items are done', async () => (await readJob(jobs.unfinished)).items.committed > 0, waitMs);
      for (const user of ['kept', 'revoked']) await admin(`token create ${user} --nats-credential - > ~/${user}.creds`);
      await admin(`token revoke ${await admin(`token list | awk '$2 == "revoked" { print $1 }'`)}`);
      await run(readBlock('Back up'));
      await run(`touch -d '40 days ago' ${findLastBackup()}; chown ${owner} ${backups}`);
      await run(`cd; sh -c "$LINE"`, { LINE: readBlock('Back up every night').replace('0 3 * * * ', '') });

      expect(readdirSync(backups)).toEqual([expect.stringMatching(/^das-[\d-]+T\d+Z\.tar\.gz$/)]);
      expect(statSync(findLastBackup())).toMatchObject({ uid: owner, mode: 0o100600 });
      expect(await run('docker compose exec -T db psql -U postgres das -Atc "select count(*) from last_backup"')).toBe(
        '1',
      );
    },
    waitMs,
  );

  it(
    'tests a backup while the cluster runs, and refuses to restore it over the cluster',
    async () => {
      const given = { ...env, BACKUP: findLastBackup() };
      expect(await run(readBlock('Test a backup'), given)).toContain('restored 3 jobs');
      const stderr = expect.stringMatching(/the database is in use[^]*down --volumes/) as string;
      expect(await engine.shell(readBlock('Restore'), given)).toMatchObject({ code: 1, stderr });
      expect((await readJob(jobs.unfinished)).finishedAt).toBeUndefined();
    },
    waitMs,
  );

  it(
    'has results, tokens, consumer groups and unfinished jobs again after the loss of all volumes',
    async () => {
      await run(
        'docker compose down --volumes --timeout 1; docker volume rm das_credentials; docker rmi --no-prune das-node',
      );
      expect(await run('docker volume ls --quiet --filter name=das_')).toBe('');
      await run(readBlock('Restore'), { BACKUP: findLastBackup() });

      expect(await asAda(`das results ${jobs.handled}`)).toBe('a\nb');
      expect(await consumeJobs()).toEqual([jobs.unhandled]);
      expect(await run('node ~/connect.mjs ~/kept.creds')).toBe('accepted');
      expect(await run('node ~/connect.mjs ~/revoked.creds')).toMatch(/authorization violation/i);
      const gate = `node -e "http.createServer((_, reply) => reply.end()).listen(8000)"`;
      await run(`docker run --detach --rm --name gate --network das_default das-node ${gate}`);
      expect(`${await asAda(`das results ${jobs.unfinished} --follow`)}\n`).toBe(lines(12, (n) => 3 * n + 7));
      await run('docker rm --force gate');
      await admin(`node remove ${await admin(`nodes | awk '/^worker-.* dead/ { print $1 }'`)}`);
    },
    waitMs,
  );

  it(
    'upgrades to a new commit and rolls back, and keeps the data of Prometheus',
    async () => {
      const readCommits = async () => [await run('git rev-parse --short=8 HEAD'), await admin('--version')] as const;
      await run(`git clone --quiet . ~/origin; git remote add origin ~/origin; git fetch --quiet; git branch -u origin/main
    git -C ~/origin -c user.name=test -c user.email=test@example.com commit --allow-empty --message next
    docker compose exec -T prometheus touch /prometheus/history`);
      const [old] = await readCommits();
      await run(readBlock('Upgrade'));
      const BACKUP = findLastBackup();
      const [next, upgraded] = await readCommits();
      expect(next).not.toBe(old);
      expect(upgraded).toContain(next);
      const { nodes } = JSON.parse(await admin('nodes --json')) as { nodes: NodeView[] };
      expect(nodes.filter(({ state }) => state !== 'left').map(({ state }) => state)).toEqual(Array(4).fill('alive'));
      const later = await runEcho();

      await run(readBlock('Roll back'), { BACKUP });
      expect(await readCommits()).toEqual([old, expect.stringContaining(old)]);
      expect(await asAda(`das results ${jobs.handled}`)).toBe('a\nb');
      expect(await asAda('das jobs')).not.toContain(later);
      await run('docker compose exec -T prometheus test -e /prometheus/history');
    },
    waitMs,
  );

  it(
    'restores the backup into the cluster with separate services, and backs that one up',
    async () => {
      await run('docker compose down --volumes --timeout 1');
      const separate = (section: string) =>
        readBlock(section).replaceAll('docker compose', 'docker compose -f infra/compose/services.yml');
      try {
        await run('grep -v COMPOSE_PROFILES .env > infra/compose/.env');
        await run(separate('Restore'), { BACKUP: findLastBackup() });
        const id = await runEcho();
        await run(separate('Back up'));
        await run('docker compose -f infra/compose/services.yml down --volumes --timeout 1');
        await run(separate('Restore'), { BACKUP: findLastBackup() });
        expect(await asAda(`das results ${id}`)).toBe('a\nb');
      } finally {
        await run('docker compose -f infra/compose/services.yml down --volumes --timeout 1');
      }
    },
    waitMs,
  );

  it('has left only the settings in the clone', async () => {
    expect(await run('git status --porcelain')).toBe('');
    expect(await run('git status --porcelain --ignored')).toBe('!! .env\n!! infra/compose/.env');
    expect(readFileSync(join(engine.clone, '.env'), 'utf8')).not.toContain('das_');
  });
});
