import { formatPartId } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { checkState, createJobRecord, createHeartbeat } from '../testing/assigner.scenario.js';
import { defaultAssignerConfig } from './assigner/config.js';
import { stepScheduler, createScheduler } from './scheduler.js';
import { type SchedulerEffect, type SchedulerEvent, type SchedulerState, queuedMax } from './scheduler-types.js';

const node = parseNodeId('node-1');
const record = createJobRecord('j', 32);
const job = record.spec.job;
const counts = { committed: 0, failed: 0, open: 0 };
const loaded = { record, counts };

/** A scheduler without a store, a message bus or a clock. The test sends the events and sets the time. */
class SchedulerHarness {
  readonly scheduler: SchedulerState = createScheduler(3, node, defaultAssignerConfig, 10_000, 0);
  now = 0;

  do(event: SchedulerEvent): SchedulerEffect[] {
    const effects = stepScheduler(this.scheduler, event, this.now);
    checkState(this.scheduler.assigner);
    return effects;
  }
  heartbeat(): SchedulerEffect[] {
    return this.do({ kind: 'heartbeat', heartbeat: createHeartbeat(node, 2, []) });
  }
  /** Sends a heartbeat that lists all assigned attempts. */
  heartbeatWithAttempts(): SchedulerEffect[] {
    const live = [...this.scheduler.assigner.nodes.get(node)!.live.values()];
    const held = live.map(({ ref }) => ({ ...ref, phase: 'running' as const, items: 0, runningMs: 0 }));
    return this.do({ kind: 'heartbeat', heartbeat: createHeartbeat(node, 2, held) });
  }
  /** Adds a job and a node with two slots. Returns the number of the first save, which is in progress. */
  saving(): number {
    this.do({ kind: 'jobCreated', record });
    const [save] = this.heartbeat();
    if (save?.kind !== 'save') throw new Error(`expected a save, not ${save?.kind}`);
    return save.request.leaderRef.writeSeq;
  }
  confirmSave(writeSeq: number, stale: (typeof job)[] = []): SchedulerEffect[] {
    return this.do({ kind: 'saved', writeSeq, reply: { outcome: 'saved', term: 3, stale } });
  }
}
let harness: SchedulerHarness;
beforeEach(() => (harness = new SchedulerHarness()));

const kinds = (effects: readonly SchedulerEffect[]): string[] => effects.map(({ kind }) => kind);

describe('the open parts of a job', () => {
  it('are read once at a time, however many reports ask for them', () => {
    const reply = () => harness.do({ kind: 'jobRead', read: { epoch: 0, job, polled: false }, found: loaded });
    const [first] = reply();
    if (first?.kind !== 'readParts') throw new Error('expected a read of the parts');
    expect([...reply(), ...harness.do({ kind: 'jobChanged', job })]).toEqual([]);
    expect(kinds(harness.do({ kind: 'readFailed', read: first.read }))).toEqual(['readJob']);
    expect(kinds(reply())).toEqual(['readParts']);
    expect(harness.do({ kind: 'partsRead', read: first.read, parts: [], bytesPerItem: 0 })).toEqual([]);
  });
});

describe('a plan', () => {
  it('is sent only after it is saved', () => {
    const writeSeq = harness.saving();
    const sent = harness.confirmSave(writeSeq);
    expect(kinds(sent)).toEqual(['send']);
    expect(sent[0]).toMatchObject({
      node,
      request: { leaderRef: { term: 3, writeSeq: writeSeq + 1 }, assignments: [{}, {}] },
    });
  });

  it('leaves events that arrive during its save to the next plan', () => {
    const writeSeq = harness.saving();
    expect(harness.do({ kind: 'jobCreated', record: createJobRecord('k', 8) })).toEqual([]);
    expect(harness.do({ kind: 'heartbeat', heartbeat: createHeartbeat(parseNodeId('node-2'), 2, []) })).toEqual([]);
    expect(kinds(harness.confirmSave(writeSeq))).toEqual(['send', 'save']);
  });

  it('causes a reload after a pause if it was not saved', () => {
    const writeSeq = harness.saving();
    harness.do({ kind: 'connection', up: false });
    const [wait] = harness.do({ kind: 'saved', writeSeq, reply: undefined });
    expect(wait).toEqual({ kind: 'wait', epoch: 1, ms: 500 });
    expect(harness.scheduler.assigner.jobs.size).toBe(0);
    expect(harness.do({ kind: 'waited', epoch: 0 })).toEqual([]);
    expect(harness.do({ kind: 'waited', epoch: 1 })).toEqual([{ kind: 'readJobs', epoch: 1 }]);
  });

  it('is sent without the parts that the store has refused, whose ranges are read', () => {
    const writeSeq = harness.saving();
    const [first, second] = harness.scheduler.saving!.planned.attempts;
    const reply = { outcome: 'saved' as const, term: 3, stale: [], refused: [{ job, part: first!.part }] };
    expect(harness.do({ kind: 'saved', writeSeq, reply })).toMatchObject([
      { kind: 'send', request: { assignments: [{ part: second!.part }] } },
      { kind: 'readRange', read: { part: first!.part, cause: 'refusedEntry' } },
    ]);
  });

  it('is ignored if its reply arrives after a reset', () => {
    const writeSeq = harness.saving();
    harness.do({ kind: 'eventFailed' });
    expect(harness.confirmSave(writeSeq)).toEqual([]);
  });

  it('sends no assignment of a stale job, and reloads that job', () => {
    expect(harness.confirmSave(harness.saving(), [job])).toEqual([
      { kind: 'readJob', read: { epoch: 0, job, polled: false } },
    ]);
  });

  it('is sent after its save, regardless of heartbeats that arrived before', () => {
    const writeSeq = harness.saving();
    for (const now of [1_600, 2_600, 3_600]) {
      harness.now = now;
      harness.heartbeat();
    }
    harness.now = 4_000;
    expect(harness.confirmSave(writeSeq)).toMatchObject([{ kind: 'send', request: { assignments: [{}, {}] } }]);
  });

  it('is not sent again while its job is reloaded, because it may not be saved', () => {
    harness.confirmSave(harness.saving());
    harness.do({ kind: 'jobsStale', jobs: [job] });
    harness.now = 2_000;
    expect(harness.heartbeat()).toEqual([]);
  });

  it('is the last one if the store reports a newer term', () => {
    const effects = harness.do({
      kind: 'saved',
      writeSeq: harness.saving(),
      reply: { outcome: 'staleTerm', term: 5, stale: [] },
    });
    expect(effects).toEqual([{ kind: 'termEnded', current: 5 }]);
    expect(harness.do({ kind: 'jobCreated', record: createJobRecord('k', 8) })).toEqual([]);
  });
});

describe('the trust in the leadership', () => {
  it('stops all decisions when it expires, until it is extended', () => {
    harness.do({ kind: 'jobCreated', record });
    harness.now = 10_000;
    expect(harness.heartbeat()).toEqual([]);
    expect(kinds(harness.do({ kind: 'trustExtended', until: 13_000 }))).toEqual(['save']);
  });

  it('causes a reload if too many events arrive after it expired', () => {
    harness.now = 10_000;
    for (let i = 0; i < queuedMax; i += 1) expect(harness.do({ kind: 'tick' })).toEqual([]);
    expect(kinds(harness.do({ kind: 'tick' }))).toEqual(['wait']);
    expect(harness.scheduler.queue).toEqual([]);
  });
});

describe('a reset keeps the connection state and the lost nodes', () => {
  const other = parseNodeId('node-2');
  const down = { kind: 'connection', up: false } as const;
  const up = { kind: 'connection', up: true } as const;
  const lost = { kind: 'nodeLost', node: other, reason: 'dead' } as const;

  it('after a save without a reply, when the connection changed during the save', () => {
    for (const [first, second] of [[down, up] as const, [up, down] as const]) {
      const harness = new SchedulerHarness();
      harness.do(first);
      const writeSeq = harness.saving();
      harness.do(second);
      expect(harness.scheduler.assigner.detector.connected).toBe(first.up);
      harness.do({ kind: 'saved', writeSeq, reply: undefined });
      expect(harness.scheduler.assigner.detector.connected).toBe(second.up);
    }
  });

  it('after a queue overflow, including the last event', () => {
    harness.do(down);
    harness.now = 10_000;
    for (let i = 0; i < queuedMax; i += 1) harness.do({ kind: 'tick' });
    expect(kinds(harness.do(up))).toEqual(['wait']);
    expect(harness.scheduler.assigner.detector.connected).toBe(true);
  });

  it('after an event that could not be applied', () => {
    const writeSeq = harness.saving();
    harness.do({ kind: 'jobCreated', record: undefined as never });
    harness.do(down);
    expect(() => harness.confirmSave(writeSeq)).toThrow(TypeError);
    harness.do({ kind: 'eventFailed' });
    expect(harness.scheduler.assigner.detector.connected).toBe(false);
  });

  it('until the next heartbeat of a lost node', () => {
    const third = parseNodeId('node-3');
    const harness = new SchedulerHarness();
    harness.do(lost);
    const writeSeq = harness.saving();
    harness.now += 1;
    harness.do({ ...lost, node: third });
    harness.do({ kind: 'saved', writeSeq, reply: undefined });
    expect([...harness.scheduler.assigner.detector.lost]).toEqual([
      [other, { reason: 'dead', at: harness.now - 1 }],
      [third, { reason: 'dead', at: harness.now }],
    ]);
    const again = harness.saving();
    harness.do({ kind: 'heartbeat', heartbeat: createHeartbeat(third, 2, []) });
    harness.do({ kind: 'saved', writeSeq: again, reply: undefined });
    expect([...harness.scheduler.assigner.detector.lost.keys()]).toEqual([other]);
  });
});

it('a queued loss is removed if the node has sent a heartbeat since then', () => {
  harness.confirmSave(harness.saving());
  harness.now = 10_000;
  const loss = { kind: 'nodeLost', reason: 'dead' } as const;
  for (const name of [node, parseNodeId('node-2')]) harness.do({ ...loss, node: name });
  harness.heartbeatWithAttempts();
  expect(harness.do({ kind: 'trustExtended', until: 20_000 })).toEqual([]);
  expect(harness.scheduler.assigner.nodes.get(node)?.live.size).toBe(2);
  expect([...harness.scheduler.assigner.detector.lost.keys()]).toEqual(['node-2']);
});

describe('a node without heartbeats during a save', () => {
  const { lostMs } = defaultAssignerConfig;
  const otherHeartbeat = { kind: 'heartbeat', heartbeat: createHeartbeat(parseNodeId('node-2'), 2, []) } as const;
  /**
   * Runs `then` at the end of a long save, during which node 1 has sent no heartbeat. Returns whether the leader ends the attempts of node
   * 1 after this save.
   */
  const losesAttempts = (then: (harness: SchedulerHarness) => unknown): boolean => {
    const harness = new SchedulerHarness();
    harness.confirmSave(harness.saving());
    harness.do({ kind: 'jobCreated', record: createJobRecord('k', 8) });
    const [save] = harness.do(otherHeartbeat);
    if (save?.kind !== 'save') throw new Error('expected a save');
    for (let at = 500; at <= lostMs + 500; at += 500) harness.do({ kind: 'tick', at });
    harness.now = lostMs + 700;
    then(harness);
    const effects = harness.confirmSave(save.request.leaderRef.writeSeq);
    return effects.some((effect) => effect.kind === 'save' && effect.request.ended.length > 0);
  };

  it('is considered lost', () => expect(losesAttempts(() => undefined)).toBe(true));
  it('is not considered lost if it sends a heartbeat before the save ends', () =>
    expect(losesAttempts((harness) => [harness.heartbeatWithAttempts(), harness.do(otherHeartbeat)])).toBe(false));
  it('is not considered lost if the leader was disconnected', () =>
    expect(losesAttempts((harness) => [false, true].map((up) => harness.do({ kind: 'connection', up })))).toBe(false));
});

describe('the reply of a node', () => {
  const reply = { highestTerm: 3 };
  it('closes the term if the node knows a higher one', () => {
    const effects = harness.do({ kind: 'sent', node, attempts: [], reply: { outcome: 'staleTerm', highestTerm: 4 } });
    expect(effects).toEqual([{ kind: 'termEnded', current: 4 }]);
  });
  it('terminates the attempts and stops further assignments if the node is draining', () => {
    const [send] = harness.confirmSave(harness.saving());
    const attempts = send?.kind === 'send' ? send.request.assignments : [];
    expect(kinds(harness.do({ kind: 'sent', node, attempts, reply: { ...reply, outcome: 'draining' } }))).toEqual([
      'save',
    ]);
    expect(harness.scheduler.assigner.nodes.get(node)?.draining).toBe(true);
  });
  it('has no effect if the node accepted the assignment', () => {
    expect(
      new SchedulerHarness().do({ kind: 'sent', node, attempts: [], reply: { ...reply, outcome: 'accepted' } }),
    ).toEqual([]);
  });
});

describe('the advance of a job', () => {
  const empty = createJobRecord('e', 0);
  function advancing(): { harness: SchedulerHarness; advance: Extract<SchedulerEffect, { kind: 'advance' }> } {
    const harness = new SchedulerHarness();
    const [advance] = harness.do({ kind: 'jobCreated', record: empty });
    if (advance?.kind !== 'advance') throw new Error(`expected an advance, not ${advance?.kind}`);
    return { harness, advance };
  }
  it('removes the job when it has ended', () => {
    const { harness, advance } = advancing();
    const record = { ...empty, state: 'succeeded' as const, finishedAt: 1 };
    harness.do({ ...advance, kind: 'advanceReplied', reply: { outcome: 'advanced', job: record } });
    expect(harness.scheduler.assigner.jobs.size).toBe(0);
  });
  it('reloads the job if the reply is lost', () => {
    const { harness, advance } = advancing();
    expect(kinds(harness.do({ ...advance, kind: 'advanceReplied', reply: undefined }))).toEqual(['readJob']);
  });
  it('closes the term if the reply reports a stale term, even after a reset, and ignores other replies after a reset', () => {
    const { harness, advance } = advancing();
    harness.do({ kind: 'eventFailed' });
    expect(harness.do({ ...advance, kind: 'advanceReplied', reply: undefined })).toEqual([]);
    const effects = harness.do({ ...advance, kind: 'advanceReplied', reply: { outcome: 'staleTerm' } });
    expect(effects).toEqual([{ kind: 'termEnded', current: 4 }]);
  });
});

describe('a poll', () => {
  it('reads one job after the other until all are loaded', () => {
    const other = createJobRecord('k', 8);
    expect(harness.do({ kind: 'poll' })).toEqual([{ kind: 'readJobs', epoch: 0 }]);
    expect(harness.do({ kind: 'poll' })).toEqual([]);
    const first = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [loaded, { record: other, counts }] });
    expect(first).toMatchObject([{ kind: 'readParts', read: { loaded, wanted: true, polled: true } }]);
    const request = first[0]?.kind === 'readParts' ? first[0].read : undefined;
    const second = harness.do({ kind: 'partsRead', read: request!, parts: [], bytesPerItem: 0 });
    expect(second).toMatchObject([{ kind: 'readParts', read: { loaded: { record: other } } }]);
    const last = second[0]?.kind === 'readParts' ? second[0].read : undefined;
    harness.do({ kind: 'partsRead', read: last!, parts: [], bytesPerItem: 0 });
    expect([...harness.scheduler.assigner.jobs.keys()]).toEqual([job, other.spec.job]);
    expect(harness.scheduler.assigner.jobs.allLoaded).toBe(true);
  });

  it('becomes rarer with a long backlog', () => {
    for (let index = 0; index < 600; index += 1)
      stepScheduler(harness.scheduler, { kind: 'jobCreated', record: createJobRecord(`j${index}`, 1) }, harness.now);
    harness.do({ kind: 'allLoaded' });
    expect([1, 2, 3].map(() => kinds(harness.do({ kind: 'poll' })))).toEqual([[], [], ['readJobs']]);
  });

  it('does not read parts that are known, nor the parts of a job that is still being uploaded', () => {
    harness.do({ kind: 'jobCreated', record });
    harness.do({ kind: 'poll' });
    const uploading = { record: { ...createJobRecord('u', 4), state: 'submitted' as const }, counts };
    const effects = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [uploading, loaded] });
    expect(effects).toMatchObject([{ kind: 'readParts', read: { loaded, wanted: false } }]);
  });

  it('reads a known job that is missing in the list, because it ended or was deleted', () => {
    harness.do({ kind: 'jobCreated', record });
    harness.do({ kind: 'jobCreated', record: createJobRecord('k', 8) });
    harness.do({ kind: 'poll' });
    const [first] = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [] });
    expect(first).toMatchObject({ kind: 'readJob', read: { job, polled: true } });
    const request = first?.kind === 'readJob' ? first.read : undefined;
    const found = { record: { ...record, state: 'succeeded' as const, finishedAt: 1 }, counts };
    const [second] = harness.do({ kind: 'jobRead', read: request!, found });
    const other = second?.kind === 'readJob' ? second.read : undefined;
    harness.do({ kind: 'jobRead', read: other!, found: undefined });
    expect(harness.scheduler.assigner.jobs.size).toBe(0);
  });

  it('is incomplete if a read failed, and the next poll reads all jobs again', () => {
    harness.do({ kind: 'poll' });
    const [read] = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [loaded] });
    const request = read?.kind === 'readParts' ? read.read : undefined;
    harness.do({ kind: 'readFailed', read: request! });
    expect(harness.scheduler.assigner.jobs.allLoaded).toBe(false);
    expect(kinds(harness.do({ kind: 'poll' }))).toEqual(['readJobs']);
    harness.do({ kind: 'jobsRead', epoch: 0, jobs: undefined });
    expect(kinds(harness.do({ kind: 'poll' }))).toEqual(['readJobs']);
  });

  it('continues with the other jobs if the store permanently rejects the read of one job', () => {
    const read = { epoch: 0, loaded, polled: false, wanted: true };
    harness.do({ kind: 'partsRead', read, parts: [], bytesPerItem: 0 });
    harness.do({ kind: 'poll' });
    const [ended] = harness.do({ kind: 'jobsRead', epoch: 0, jobs: [] });
    expect(ended).toMatchObject({ kind: 'readJob', read: { job, polled: true } });
    const refusal = { code: 'INTERNAL', message: 'the record is damaged' };
    harness.do({ kind: 'readFailed', read: { epoch: 0, job, polled: true }, refusal });
    expect(harness.scheduler.assigner.jobs.allLoaded).toBe(true);
  });

  it('is ignored after a reset, together with its reads', () => {
    harness.do({ kind: 'poll' });
    harness.do({ kind: 'eventFailed' });
    expect(harness.do({ kind: 'jobsRead', epoch: 0, jobs: [loaded] })).toEqual([]);
    expect(harness.do({ kind: 'jobRead', read: { epoch: 0, job, polled: true }, found: loaded })).toEqual([]);
    const request = { epoch: 0, loaded, polled: true, wanted: true };
    expect(harness.do({ kind: 'partsRead', read: request, parts: [], bytesPerItem: 0 })).toEqual([]);
    expect(harness.do({ kind: 'readFailed', read: request })).toEqual([]);
    expect(harness.scheduler.assigner.jobs.size).toBe(0);
  });

  it('is independent of a read after a change notification', () => {
    const [read] = harness.do({ kind: 'jobChanged', job });
    expect(read).toEqual({ kind: 'readJob', read: { epoch: 0, job, polled: false } });
    const [parts] = harness.do({ kind: 'jobRead', read: { epoch: 0, job, polled: false }, found: loaded });
    const request = parts?.kind === 'readParts' ? parts.read : undefined;
    expect(harness.do({ kind: 'partsRead', read: request!, parts: [], bytesPerItem: 0 })).toEqual([]);
    expect(harness.scheduler.assigner.jobs.has(job)).toBe(true);
    expect(harness.scheduler.polling).toBeUndefined();
    expect(harness.do({ kind: 'readFailed', read: { epoch: 0, job, polled: false } })).toEqual([]);
  });
});

it('sends messages to the followers and stop requests to the nodes', () => {
  harness.scheduler.assigner.outbox.notes.push({ job, message: 'hello' });
  const attempts = [{ job, generation: 1, part: formatPartId('map', 0, 1, 0), attempt: 1 }];
  harness.scheduler.assigner.outbox.stops.push({ node, attempts });
  expect(kinds(harness.do({ kind: 'tick' }))).toEqual(['stop', 'note']);
});

it('a closed scheduler ignores all events', () => {
  const writeSeq = harness.saving();
  harness.do({ kind: 'closed' });
  expect(harness.confirmSave(writeSeq)).toEqual([]);
  expect(harness.heartbeat()).toEqual([]);
});

it('gives the client of an open job a whole lease after an election, and after an outage of the store', () => {
  const input = { kind: 'blocks' as const, open: { idleMs: 300_000, leaseMs: 30_000 } };
  const found = { record: { ...record, spec: { ...record.spec, input }, isOverdue: true }, counts };
  harness.scheduler.trustedUntil = Infinity;
  const expiresAt = (ms: number): boolean => {
    for (; harness.now <= ms; harness.now += 500) harness.do({ kind: 'tick' });
    return kinds(harness.do({ kind: 'jobRead', read: { epoch: 0, job, polled: true }, found })).includes('expire');
  };
  expect(expiresAt(29_000)).toBe(false);
  expect(expiresAt(30_000)).toBe(true);
  harness.do({ kind: 'poll' });
  harness.do({ kind: 'jobsRead', epoch: 0, jobs: undefined });
  expect(expiresAt(59_000)).toBe(false);
  expect(expiresAt(60_000)).toBe(true);
});

describe('a new leader with more than one page of jobs', () => {
  it('reads the urgent jobs before the second page, but only in its first poll', () => {
    const read = (next?: typeof job) => harness.do({ kind: 'jobsRead', epoch: 0, jobs: [], next });
    const later = createJobRecord('later', 1).spec.job;
    harness.do({ kind: 'poll' });
    expect(read(job)).toEqual([{ kind: 'readJobs', epoch: 0, after: job, isUrgent: true }]);
    expect(read(later)).toEqual([{ kind: 'readJobs', epoch: 0, after: later, isUrgent: true }]);
    expect(read()).toEqual([{ kind: 'readJobs', epoch: 0, after: job }]);
    expect(read()).toEqual([]);
    harness.do({ kind: 'poll' });
    expect(read(job)).toEqual([{ kind: 'readJobs', epoch: 0, after: job }]);
  });
});

describe('delayed jobs', () => {
  it('are asked for one page at a time, until the store has no more', () => {
    expect(kinds(harness.do({ kind: 'wakeDue' }))).toEqual(['wakeJobs']);
    expect(harness.do({ kind: 'wakeDue' })).toEqual([]);
    const wake = (more: boolean) =>
      kinds(harness.do({ kind: 'jobsWoken', page: { jobs: more ? [loaded] : [], more } }));
    expect(wake(true)).toEqual(['readParts', 'wakeJobs']);
    expect(wake(false)).toEqual([]);
  });

  it('are found by the next poll if the reply is lost, even beside a long backlog', () => {
    for (let no = 0; no < 600; no += 1)
      stepScheduler(harness.scheduler, { kind: 'jobCreated', record: createJobRecord(`j${no}`, 1) }, 0);
    harness.do({ kind: 'allLoaded' });
    expect(harness.do({ kind: 'poll' })).toEqual([]);
    harness.do({ kind: 'jobsWoken', page: undefined });
    expect(kinds(harness.do({ kind: 'poll' }))).toEqual(['readJobs']);
  });
});
