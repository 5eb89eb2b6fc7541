import { execSync } from 'node:child_process';
import type { JobView } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { ManifestFolder } from '@das/local-workspaces';
import { readSavedIncludes } from '@das/path-rules';
import type { Context } from '../context.js';
import { createNodeStatistics, createHosts } from '../testing/node-statistics.js';
import { StubCluster, view } from '../testing/stub-cluster.js';
import { createAdviser, listAllCauses, printCauses } from './node-statistics.js';

const workspace = 'a'.repeat(64);
const short = { kind: 'unasked', machines: ['m1'], message: 'the job was too short' };
const createJob = (...causes: object[]) =>
  view('succeeded', {
    workspace,
    hosts: { m1: null },
    nodeStatistics: createNodeStatistics({ m1: 0 }, { causes }),
  }) as JobView;

function createReader() {
  const env = { HOME: createTestFolder() };
  const note = jest.fn();
  return { env, note, context: { io: { env }, note, routine: { note } } as unknown as Context };
}

it('das job keeps the reason for a late host', () => {
  const { context, note } = createReader();
  printCauses(context, createJob(short), [['m1', 'of its login']]);
  expect([...note.mock.calls, listAllCauses(context.io, createJob(short))]).toEqual(
    Array(2).fill(['m1 ran no item, because of its login']),
  );
});

it('a program gets each cause once, and only if it needs the person', () => {
  const { context, note } = createReader();
  const advise = createAdviser(context);
  for (const machines of [['m2'], ['m2', 'm3']])
    advise(createJob(short, { kind: 'refused', machines, message: 'of a lock' }));
  expect(note.mock.calls).toEqual([['[m2] ran no item, because of a lock']]);
});

it('only the closing note repeats a hint of the file service, and it names the include file', () => {
  const { context, env, note } = createReader();
  new ManifestFolder(env).getGrants(workspace).append('includes', [{ node: 'm1', place: '~/a', isReported: true }]);
  createAdviser(context)(createJob());
  printCauses(context, createJob());
  expect(note.mock.calls).toEqual([
    [expect.stringContaining('list the path in ~/.config/das/include'), expect.any(Array)],
  ]);
});

it('the line for all jobs works if it is pasted, and omits credentials', () => {
  const { context, env } = createReader();
  const includes = [
    { place: "~/'my out'", isWritten: true },
    { place: '~/.aws', risk: 'credential' },
  ];
  new ManifestFolder(env).getGrants(workspace).append('includes', includes);
  execSync(listAllCauses(context.io, createJob()).at(-1)!.split('\n')[1]!, { env });
  expect(readSavedIncludes(env.HOME)).toEqual([`${env.HOME}/my out:rw`]);
});

describe('das run', () => {
  const stub = StubCluster.forTests();

  it.each([
    [0, /^$/],
    [1, /1 failed/],
  ])('with --quiet reports only a problem: %d failed items', async (failed, expected) => {
    const items = { total: 3, final: true, committed: 3 - failed, failed };
    const job = JSON.stringify({ ...createJob(short), items, keptItems: 3 - failed, notes: ['resumed'] });
    for (const route of ['POST /v1/jobs', 'GET /v1/jobs/j-1']) stub.routes[route] = (_, response) => response.end(job);
    expect((await stub.das(['run', 'job.py', '--quiet', '--range', '0:3'])).err).toMatch(expected);
  });

  it.each([1, 16])('ends with two lines for %d idle hosts', async (count) => {
    const hosts = createHosts(count, () => 0);
    const nodeStatistics = createNodeStatistics(
      { 'node-1': 3, ...hosts },
      { causes: [{ ...short, machines: Object.keys(hosts) }] },
    );
    stub.routes['GET /v1/jobs/j-1'] = (_, response) =>
      response.end(JSON.stringify(view('succeeded', { hosts, nodeStatistics })));
    const { err } = await stub.das(['run', 'job.py', '--range', '0:3']);
    expect(err.trim()).toMatch(
      /3 items \(this machine 3, (m1 0|0 on 16 others)\)\nnote: m1.* ran no item, because the job was too short$/,
    );
  });
});
