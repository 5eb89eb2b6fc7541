import type { Cause, JobRecord } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { createJobSpec } from '../testing/contract/scenario.js';
import type { JobNode } from './job-nodes.js';
import { createNodeStatistics } from './node-statistics.js';

const spec = createJobSpec({ workspace: { id: 'a'.repeat(64), ownNodes: ['own', 'own-2'].map(parseNodeId) } });

/** A job of 12 items that has succeeded after a minute. */
const createJob = (more: Partial<JobRecord> = {}) =>
  ({
    spec: { ...spec, options: { ...spec.options, hosts: { m2: null } } },
    ...{ state: 'succeeded', items: 12, createdAt: 0, finishedAt: 60_000, ...more },
  }) as JobRecord;

function ran(name: string, items: number): JobNode {
  const node = parseNodeId(name);
  const fetchedBytes = name.startsWith('own') ? undefined : 0;
  return { node, work: { node, items, fetchedBytes } };
}

const idled = (name: string, ...causes: Cause[]): JobNode => ({
  node: parseNodeId(name),
  saved: { fit: { kind: 'needsRemote', epoch: 'e1' }, causes },
});
const lock: Cause = { kind: 'refused', topic: 'lock', message: 'an item locks a' };
const fetching: Cause = { kind: 'unused', topic: 'fetching', message: 'it fetched' };

describe('the machines in the node statistics', () => {
  it('count the nodes of the submitter as one, and include a host that has never connected', () =>
    expect(createNodeStatistics(createJob(), [ran('own-2', 2), ran('lab', 7), ran('own', 3)]).machines).toEqual([
      { name: 'own', isSubmitter: true, items: 5 },
      { name: 'lab', items: 7, fetchedBytes: 0 },
      { name: 'm2', items: 0 },
    ]));

  it('sum up the smallest shares of a large cluster', () => {
    const rows = Array.from({ length: 103 }, (_, at) => ran(`m${at + 1}`, at + 1));
    expect(createNodeStatistics(createJob(), rows).unlisted).toEqual({ machines: 3, items: 6 });
  });
});

describe('the causes in the node statistics', () => {
  it.each<[string, JobNode[], Partial<JobRecord>, RegExp]>([
    ['a refusal hides a delay', [idled('m2', lock, fetching)], {}, /^an item locks a$/],
    ['the first delay', [idled('m2', fetching, { ...fetching, message: 'later' })], {}, /^it fetched$/],
    ['a loss at the end', [idled('m2', fetching, { kind: 'lost', topic: '', message: 'lost' })], {}, /^lost$/],
    ['no delay of a machine that has worked', [{ ...idled('m2', fetching), ...ran('m2', 1) }], {}, /^$/],
    ['no delay before the end', [idled('m2', fetching)], { state: 'running' }, /^$/],
    ['no backlog', [idled('m2')], {}, /^too little work was left/],
    ['a short job', [], { finishedAt: 900 }, /^the job was too short/],
    ['no answer in a long job', [], {}, /^all items found a slot elsewhere/],
  ])('show %s', (_, rows, job, text) =>
    expect(
      createNodeStatistics(createJob(job), rows)
        .causes.map(({ message }) => message)
        .join(),
    ).toMatch(text),
  );

  it('name each cause once, and a clash first', () => {
    const clash: Cause = { kind: 'clash', topic: '', message: 'two writers' };
    const rows = [idled('m10', { ...lock, message: 'an item locks b' }, clash), idled('m2', lock)];
    expect(createNodeStatistics(createJob(), rows).causes).toEqual([
      { kind: 'clash', machines: ['m10'], message: 'two writers' },
      { kind: 'refused', machines: ['m2', 'm10'], message: 'an item locks a' },
    ]);
  });
});
