import { type Decision, type JobRecord, type OpenPart, limits, formatPartId } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, openPart } from '../../testing/assigner.scenario.js';

const hook = formatPartId('hook', 0, 1, 0);
const createDecision = (outcome: Decision['outcome']): Decision => ({
  id: `j-${outcome}`,
  outcome,
  decidedAt: 1,
  ...(outcome === 'failed' ? { failure: { code: 'ITEM_RAISED', message: 'item 3 raised' } } : {}),
});
const finalizing = (record: JobRecord, outcome: Decision['outcome']): JobRecord => ({
  ...record,
  state: 'finalizing',
  decision: createDecision(outcome),
});
const openHook = (change?: Partial<OpenPart>): OpenPart => openPart('hook', 0, 1, change);

/** Starts two nodes with one slot each, and a job. Then the store replies that it has saved the outcome of the job. */
function decide(outcome: Decision['outcome'], items = 0) {
  const cluster = new Scenario({ lostMs: 1_000_000, graceMs: 1_000_000 });
  for (const node of ['node-2', 'node-1']) cluster.sendHeartbeat(node, 1);
  const record = createJobRecord('j', items);
  const before = cluster.load(record);
  const { spec } = record;
  // `advancing` means that the leader has requested a change of the job's state. The event `advanced` is the reply to this request. The
  // scenario does not send the request for a job with items, so this line sets `advancing`.
  cluster.state.jobs.get(spec.job)!.advancing = true;
  const after = cluster.do({
    kind: 'advanced',
    job: spec.job,
    outcome: 'advanced',
    record: finalizing(record, outcome),
    parts: [],
  });
  return { cluster, record, before, after };
}

describe('a job with a saved decision', () => {
  it('runs its hook on the contact node and passes the decision', () => {
    const { after } = decide('succeeded');
    expect(after.parts).toEqual([]);
    expect(after.attempts).toMatchObject([{ part: hook, attempt: 1, node: 'node-1' }]);
    expect(after.sends[0]?.assignments).toMatchObject([
      { part: hook, kind: 'hook', decision: createDecision('succeeded') },
    ]);
  });

  it('stops its open attempts and creates no further parts after a failure', () => {
    const { before, after } = decide('failed', 1_000);
    expect(before.attempts).toHaveLength(2);
    const stopped = after.drops.flatMap(({ node, attempts }) => attempts.map(({ part }) => [node, part]));
    expect(stopped.sort()).toEqual(before.attempts.map(({ node, part }) => [node, part]).sort());
    expect([after.parts, after.cuts]).toEqual([[], []]);
    expect(after.attempts.map(({ part }) => part)).toEqual([hook]);
  });

  it('ends with the decided outcome when the hook ends, even if the hook failed permanently', () => {
    for (const outcome of ['succeeded', 'failed'] as const) {
      for (const failed of [[], [{ code: 'ITEM_RAISED', message: 'hook failed' }]]) {
        const { cluster, after } = decide(outcome);
        const { advances } = cluster.finish(after.attempts[0]!, { failed });
        expect(advances).toEqual([
          { job: 'j', generation: 1, to: outcome, parts: [], failure: undefined, failed: expect.any(Number) },
        ]);
      }
    }
  });

  it('retries a failed hook without a cooldown, because its node reported the end of the attempt', () => {
    const { cluster, after } = decide('succeeded');
    const again = openHook({ tries: 1, avoid: parseNodeId('node-1') });
    const next = cluster.finish(after.attempts[0]!, { children: [again] });
    expect(next.attempts).toMatchObject([{ part: again.part, node: 'node-2' }]);
    expect(next.advances).toEqual([]);
  });

  it('delays the next attempt of a hook on a lost node until the old worker has stopped', () => {
    const { cluster } = decide('succeeded');
    const lost = cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'dead' });
    expect(lost.ended).toMatchObject([{ part: hook, attempt: 1 }]);
    expect(lost.attempts).toEqual([]);
    expect(cluster.wait(limits.hookCooldownMs - 1).do({ kind: 'tick' }).attempts).toEqual([]);
    expect(cluster.wait(1).do({ kind: 'tick' }).attempts).toMatchObject([{ part: hook, attempt: 2, node: 'node-2' }]);
  });

  it('uses the remaining cooldown from the store when a new leader loads it', () => {
    const cluster = new Scenario();
    cluster.sendHeartbeat('node-2', 1);
    const part = openHook({ lastAttempt: 3, cooldownMs: 700 });
    expect(cluster.load(finalizing(createJobRecord('j', 0), 'failed'), {}, [part]).attempts).toEqual([]);
    expect(cluster.wait(700).do({ kind: 'tick' }).attempts).toMatchObject([{ part: hook, attempt: 4 }]);
  });

  it('ends without its hook if the only node keeps returning it, and names the hook part in the failure', () => {
    const { cluster, after } = decide('failed');
    cluster.do({ kind: 'nodeLost', node: parseNodeId('node-2'), reason: 'dead' });
    let [attempt] = after.attempts;
    for (let round = 1; round < 20; round += 1) {
      const { advances } = cluster.finish(attempt!, { outcome: 'abandoned', reason: 'no room' });
      expect(advances).toEqual([]);
      [attempt] = cluster.wait(limits.hookCooldownMs).do({ kind: 'tick' }).attempts;
    }
    expect(cluster.finish(attempt!, { outcome: 'abandoned', reason: 'no room' }).advances).toMatchObject([
      { to: 'failed', failure: { code: 'PART_RETURNED', part: hook } },
    ]);
  });

  it('ends without its hook even if the job is reloaded between the attempts', () => {
    const { cluster, record, after } = decide('failed');
    cluster.do({ kind: 'nodeLost', node: parseNodeId('node-2'), reason: 'dead' });
    let [attempt] = after.attempts;
    for (let round = 1; round < 20; round += 1) {
      cluster.finish(attempt!, { outcome: 'abandoned', reason: 'no room' });
      cluster.do({ kind: 'jobsStale', jobs: [record.spec.job] });
      cluster.wait(limits.hookCooldownMs);
      [attempt] = cluster.load(finalizing(record, 'failed'), {}, [
        openHook({ lastAttempt: round, returns: round }),
      ]).attempts;
    }
    expect(cluster.finish(attempt!, { outcome: 'abandoned', reason: 'no room' }).advances).toMatchObject([
      { to: 'failed', failure: { code: 'PART_RETURNED', part: hook } },
    ]);
  });

  it('keeps its running hook and reloads when the reply with the decision is late', () => {
    const { cluster, record, after } = decide('failed');
    const reply = { kind: 'advanced', job: record.spec.job, outcome: 'advanced', parts: [] } as const;
    for (const advancing of [false, true]) {
      cluster.state.jobs.get(record.spec.job)!.advancing = advancing;
      const { drops, loads, attempts } = cluster.do({ ...reply, record: finalizing(record, 'failed') });
      expect({ drops, loads, attempts }).toEqual({ drops: [], loads: ['j'], attempts: [] });
    }
    const running = after.attempts.map(({ attempt, node }) => ({ attempt, node }));
    const read = cluster.load(finalizing(record, 'failed'), {}, [openHook({ lastAttempt: 1, live: running })]);
    expect([read.attempts, read.ended, read.drops]).toEqual([[], [], []]);
  });

  it('is reloaded when the reply with the decision was lost', () => {
    const cluster = new Scenario();
    const record = createJobRecord('j', 0);
    cluster.load(record);
    cluster.do({ kind: 'advanced', job: record.spec.job, outcome: 'decided', parts: [] });
    cluster.sendHeartbeat('node-1', 1);
    expect(cluster.load(finalizing(record, 'failed'), {}, [openHook()]).attempts).toMatchObject([{ part: hook }]);
    const poll = Scenario.withNode(1);
    expect(poll.load(createJobRecord('k', 10)).attempts).toHaveLength(1);
    const other = finalizing(createJobRecord('k', 10), 'failed');
    expect(poll.load(other, { open: 1 }, undefined).loads).toEqual(['k']);
  });
});
