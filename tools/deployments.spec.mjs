// The settings in infra/ whose loss no working cluster would show.
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { readHead } from './read-head.mjs';

const read = (path) => readFileSync(new URL(`../${path}`, import.meta.url), 'utf8');

it('Postgres in Compose requires a password from every other container', () => {
  const remote = read('infra/compose/pg_hba.conf').match(/^host.*/gm);
  assert.deepEqual(new Set(remote.map((line) => line.split(' ').at(-1))), new Set(['scram-sha-256']));
});

it('Postgres in Kubernetes confirms no commit without a standby, and promotes only a standby with all commits', () => {
  const chart = read('infra/helm/das-node/templates/database.yaml');
  assert.match(chart, /synchronous: \{.*number: 1, dataDurability: required, failoverQuorum: true\}/);
});

it('workers in Kubernetes get only their own variables, because those of control nodes contain the keys of the storage', () => {
  const used = read('infra/helm/das-node/templates/worker.yaml').match(/\.Values[\w.]*\.env\w*/g);
  assert.equal(used.join(' '), '.Values.worker.envFrom .Values.worker.env');
});

it('the default chart requests less than 1.5 CPUs, so that it starts on two cores', () => {
  const values = parse(read('infra/helm/das-node/values.yaml'));
  const pods = { control: values.control.replicas, worker: values.worker.replicas, bus: 3, database: 3 };
  const toCpus = ({ cpu }) => Number.parseFloat(cpu) / (String(cpu).endsWith('m') ? 1000 : 1);
  const cpus = Object.entries(pods).map(([name, count]) => count * toCpus(values[name].resources.requests));
  assert.ok(cpus.reduce((sum, one) => sum + one) < 1.5, cpus.join());
});

it('the keys of a release are written outside of the clone, and reach neither Git nor an image', () => {
  for (const path of ['infra/helm/das-node/templates/NOTES.txt', 'apps/cli/src/commands/access/setup.ts'])
    assert.match(read(path), /--out ~\/[^|]+-secrets/);
  assert.match(read('.gitignore'), /^\*-secrets\/$/m);
  assert.match(read('.dockerignore'), /^\*\*\/\*-secrets$/m);
});

it('a node in the image waits for its servers without a limit', () => {
  assert.match(read('infra/Dockerfile'), /^ENV DAS_CONNECT_TIMEOUT_MS=0$/m);
});

it('the image has pg_dump for the Postgres of Compose', () => {
  const [, version] = /image: postgres:(\d+)/.exec(read('docker-compose.yml'));
  assert.match(read('infra/Dockerfile'), new RegExp(`postgresql-client-${version}\\b`));
});

it('the build of the image finds its commit in the files of Git that it gets', (test) => {
  const root = mkdtempSync(join(tmpdir(), 'das-head-'));
  test.after(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, '.git/refs/heads'), { recursive: true });
  const [detached, packed, loose] = ['a', 'b', 'c'].map((digit) => digit.repeat(40));
  for (const [name, text, commit] of [
    ['HEAD', detached, detached],
    ['HEAD', 'ref: refs/heads/main', ''],
    ['packed-refs', `${detached} refs/heads/main-2\n${packed} refs/heads/main`, packed],
    ['refs/heads/main', loose, loose],
  ]) {
    assert.ok(read('.dockerignore').includes(`\n!.git/${name.replace('/main', '')}\n`), name);
    writeFileSync(join(root, '.git', name), `${text}\n`);
    assert.equal(readHead(root), commit);
  }
});
