// The settings in infra/ whose loss no working cluster would show.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';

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
