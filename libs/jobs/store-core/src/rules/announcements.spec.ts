import * as contracts from '@das/contracts';
import { listAnnouncements, listSplitAnnouncements } from './announcements.js';

const job = 'job-1';
const attempt = { job, generation: 1 };
const events = { kind: 'eventsAdded', body: { job } };
const changed = { kind: 'jobChanged', body: { job } };
const restarted = [{ kind: 'jobEnded', body: { job, state: 'splitting', belowGeneration: 2 } }, changed];
const endedAs = (state: string) => ({ kind: 'jobEnded', body: { job, state } });
const created = { spec: { job }, state: 'running' };
const commit = { attempt, rows: [{ kind: 'map' }], done: [{ from: 5, to: 6 }] };
const stored = (firstItem: number) => ({ kind: 'resultsStored', body: { ...attempt, commit: 3, firstItem } });
const adding = { job, isOpen: true, block: { from: 2, to: 3 } };
const sealing = { attempt, sealed: { items: 3 } };

describe('the announcements after a transaction', () => {
  it.each([
    ['createJob', 'an upload', {}, { job: { ...created, state: 'submitted' } }, []],
    ['createJob', 'a job that existed', {}, { job: created, existed: true }, [changed]],
    ['createJob', 'a retry', {}, { job: { ...created, spec: { job, retry: {} } } }, [changed]],
    [
      'createJob',
      'a started job',
      {},
      { job: created, started: { part: 'p' } },
      [{ kind: 'jobChanged', body: { job, created, part: 'p' } }],
    ],
    ['appendBlock', 'a block of split', { job, attempt }, { outcome: 'stored' }, [{ ...changed, kind: 'blockStored' }]],
    ['appendBlock', 'a block of an upload', { job }, { outcome: 'stored' }, []],
    [
      'appendBlock',
      'items of an open job',
      adding,
      { outcome: 'stored', started: { part: 'p' } },
      [{ ...changed, body: { job, added: adding.block, part: 'p' } }],
    ],
    ['appendBlock', 'repeated items of an open job', adding, { outcome: 'same' }, [changed]],
    ['appendBlock', 'items for a closed job', adding, { outcome: 'closed' }, []],
    ['expireJob', 'a job that is still in use', { job }, { outcome: 'same' }, []],
    ['expireJob', 'an idle job', { job }, { outcome: 'sealed' }, [events, changed]],
    ['expireJob', 'a job without a lease', { job }, { outcome: 'cancelled' }, [events, endedAs('cancelled')]],
    ['sealJob', 'a sealed job', { job }, { outcome: 'sealed' }, [changed, events]],
    ['sealJob', 'an ended job', { job }, { outcome: 'jobEnded' }, [events]],
    ['restartSplit', 'a new generation', { attempt }, { generation: 2 }, [...restarted, events]],
    ['restartSplit', 'a stale attempt', { attempt }, { outcome: 'staleAttempt' }, [events]],
    ['commitPart', 'results', commit, { commit: 3, failed: [] }, [{ ...stored(5), rows: commit.rows }]],
    [
      'commitPart',
      'results and an error',
      commit,
      { commit: 3, failed: [{ item: 4 }], hasOtherRows: true },
      [stored(4)],
    ],
    [
      'commitPart',
      'results and files',
      { ...commit, rows: [{ kind: 'files' }] },
      { commit: 3, failed: [] },
      [stored(5)],
    ],
    ['commitPart', 'an ordinary part', { attempt }, { outcome: 'committed' }, []],
    [
      'commitPart',
      'the whole result',
      { attempt },
      { ended: true, whole: true },
      [{ ...endedAs('succeeded'), hasResult: true }, events],
    ],
    ['commitPart', 'a repeated end of split', sealing, { outcome: 'alreadyCommitted' }, [events, changed]],
    [
      'commitPart',
      'a rejected end of split',
      sealing,
      { outcome: 'staleAttempt' },
      [events, { kind: 'splitRejected', attempt }],
    ],
    [
      'advanceJob',
      'an ended job',
      { job, to: 'failed' },
      { outcome: 'advanced', job: { state: 'failed' } },
      [events, endedAs('failed')],
    ],
    [
      'advanceJob',
      'a job that continues with its steps',
      { job, to: 'gathering' },
      { outcome: 'advanced', job: { state: 'gathering' } },
      [events],
    ],
    ['advanceJob', 'an earlier leader', { job, to: 'failed' }, { outcome: 'staleTerm' }, []],
    ['cancelJob', 'a repeated cancellation', { job }, { outcome: 'alreadyCancelled' }, [events, endedAs('cancelled')]],
    ['changeJob', 'a change', { job }, { outcome: 'changed' }, [{ kind: 'jobChanged', body: { job } }, events]],
    ['changeJob', 'a repeated change', { job }, { outcome: 'same' }, []],
    ['cancelJob', 'an ended job', { job }, { outcome: 'jobEnded' }, []],
    ['appendCommandOutput', 'any output', { job }, {}, [{ kind: 'commandOutputStored', body: { job } }]],
    [
      'releaseLock',
      'the holder',
      { name: 'a' },
      { outcome: 'released' },
      [{ kind: 'lockReleased', body: { name: 'a' } }],
    ],
    ['releaseLock', 'another client', { name: 'a' }, { outcome: 'notHeld' }, []],
    [
      'commitGroupCursor',
      'a release',
      { owner: 'ann', group: 'a', release: true },
      {},
      [{ kind: 'lockReleased', body: { name: 'ann/a' } }],
    ],
    ['commitGroupCursor', 'a renewal', { owner: 'ann', group: 'a', release: false }, {}, []],
    ['appendEvents', 'two events of a job', { events: [{ event: { job } }, { event: { job } }] }, {}, [events]],
    ['getJob', 'any job', { job }, {}, []],
  ])('%s, %s', (name, _, request, reply, expected) => {
    expect(listAnnouncements(contracts[name as 'getJob'], request, reply)).toEqual(expected);
  });

  it('a rejected end of split restarts the job only if it has a later generation', () => {
    const lists = [2, 1, undefined].map((generation) => listSplitAnnouncements(attempt as never, generation));
    expect(lists).toEqual([restarted, [], []]);
  });
});
