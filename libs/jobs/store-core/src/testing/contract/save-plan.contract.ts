/// <reference types="jest" />
import { type JobId, parseJobId } from '@das/kernel';
import { type RequestOf, type savePlan, formatPartId, benignEndReasons } from '@das/contracts';
import { type NewScenario, type Scenario, node1, node2, createJobSpec } from './scenario.js';

export function savePlanRules(given: NewScenario): void {
  describe('the plan of a leader', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('is rejected without changes if its term is outdated', async () => {
      const job = await s.create();
      const old = s.term;
      await s.lead(node2);
      const part = formatPartId('map', 0, 10, 0);
      const reply = await s.save(job, { parts: [part], cut: 10, attempts: [[part, 1]] }, 1, node1, old);
      expect(reply).toEqual({ outcome: 'staleTerm', term: s.term, stale: [] });
      expect(await s.open(job)).toEqual([]);
      const leaderRef = { term: old, leader: node1, writeSeq: 0 };
      expect((await s.store.advanceJob({ leaderRef, job, generation: 1, to: 'failed', parts: [] })).outcome).toBe(
        'staleTerm',
      );
      expect((await s.store.getJob({ job })).job).toMatchObject({ cut: 0, state: 'running' });
    });

    it('can be sent twice', async () => {
      const job = await s.create();
      const part = formatPartId('map', 0, 4, 0);
      const batch = { parts: [part], cut: 4, attempts: [[part, 1]] } as const;
      expect(await s.save(job, batch)).toMatchObject({ outcome: 'saved', stale: [] });
      expect(await s.save(job, batch)).toMatchObject({ outcome: 'saved', stale: [] });
      const { parts } = await s.store.loadParts({ job, generation: 1 });
      expect(parts).toMatchObject([{ part, state: 'assigned', lastAttempt: 1, live: [{ attempt: 1, node: node1 }] }]);
      expect(await s.save(job, { ended: [[part, 1]] })).toMatchObject({ stale: [] });
      expect(await s.save(job, { ended: [[part, 1]] })).toMatchObject({ stale: [] });
      expect((await s.store.loadParts({ job, generation: 1 })).parts).toMatchObject([
        { state: 'pending', lastAttempt: 1, live: [] },
      ]);
    });

    it('omits changes that no longer apply, and reports their job', async () => {
      const job = await s.create();
      const ended = await s.create();
      const fine = await s.create();
      const [part] = await s.assign(job, [0, 4]);
      await s.commit(job, part!);
      await s.store.cancelJob({ job: ended, reason: 'enough' });
      const leaderRef = (id: typeof job, p = part!) => ({ job: id, generation: 1, part: p, attempt: 2, node: node2 });
      const fresh = { job: fine, generation: 1, kind: 'map' as const, from: 0, to: 4, tries: 0, part: part! };
      const unknown = parseJobId('nobody');
      const reply = await s.store.savePlan({
        leaderRef: s.leaderRef(),
        parts: [fresh],
        cuts: [{ job: fine, generation: 1, cut: 4 }],
        attempts: [leaderRef(job), leaderRef(ended), leaderRef(fine), leaderRef(unknown)],
        ended: [{ job, generation: 2, part: part!, attempt: 1, reason: 'lost' }],
      });
      expect([...reply.stale].sort()).toEqual([job, ended, unknown].sort());
      expect(await s.open(fine)).toEqual([part]);
      expect(await s.open(job)).toEqual([]);
    });

    it('names a refused part, and saves the attempts of the other parts', async () => {
      const job = await s.create();
      const [first] = await s.assign(job, [0, 4]);
      await s.commit(job, first!);
      const next = formatPartId('map', 4, 10, 0);
      const reply = await s.save(job, { parts: [next], cut: 10, attempts: [[next, 1]], ended: [[first!, 1]] });
      expect(reply).toMatchObject({ stale: [], refused: [{ job, part: first }] });
      expect((await s.commit(job, next)).outcome).toBe('committed');
    });

    const saveAttempts = (changes: Partial<Pick<RequestOf<typeof savePlan>, 'attempts' | 'ended'>>) =>
      s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended: [], ...changes });
    const loadOpen = async (job: JobId) => (await s.other.loadParts({ job, generation: 1 })).parts;

    it('lets a lost node succeed, but not fail, while the replacement runs', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 0 } }));
      const ref = { job, generation: 1, part };
      const ended = [{ ...ref, attempt: 1, reason: 'lost', end: 'nodeLost' as const }];
      await saveAttempts({ ended, attempts: [{ ...ref, attempt: 2, node: node2 }] });
      expect((await s.commit(job, part, { done: [[0, 9]], failed: [9] })).outcome).toBe('staleAttempt');
      expect((await s.commit(job, part)).outcome).toBe('committed');
    });

    it('keeps the returns of a part, and whether it had a speculative attempt', async () => {
      const [job, part] = await s.start();
      const refer = (attempt: number) => ({ job, generation: 1, part, attempt, node: node1 });
      const returned = { ended: [{ ...refer(1), reason: 'full', isReturn: true }], attempts: [refer(2)] };
      await saveAttempts(returned);
      await saveAttempts(returned);
      await saveAttempts({ attempts: [{ ...refer(3), isSpeculative: true }] });
      expect(await loadOpen(job)).toMatchObject([{ returns: 1, hadSpeculativeAttempt: true }]);
      await saveAttempts({ ended: [{ ...refer(3), reason: benignEndReasons.displaced }] });
      expect(
        (await loadOpen(job)).map(({ returns, hadSpeculativeAttempt }) => [returns, hadSpeculativeAttempt]),
      ).toEqual([[1, undefined]]);
    });

    it('finds the pause of a retry and its need for memory in the store', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retryDelayMs: 600_000 } }));
      const failure = { code: 'SCRIPT_RAISED', message: 'raised' };
      const failures = [
        { ...failure, item: 7, retry: 'memory' as const },
        { ...failure, item: 8, retry: 7_200_000 },
        { ...failure, item: 9, retry: 0 },
      ];
      const commit = async () => (await s.commit(job, part, { done: [[0, 7]], more: { failures } })).children;
      for (const parts of [await commit(), await commit(), await loadOpen(job)]) {
        const states = parts.map(({ from, needsMemory, cooldownMs = 0 }) => [
          from,
          needsMemory,
          Math.round(cooldownMs / 600_000),
        ]);
        expect(states.sort()).toEqual([
          [7, true, 1],
          [8, undefined, 12],
          [9, undefined, 0],
        ]);
      }
    });

    it('is repaired with the open parts and the counts of one range', async () => {
      const job = await s.create(createJobSpec({ options: { retries: 0 } }));
      const [before, part] = await s.assign(job, [0, 2, 8, 10]);
      await s.commit(job, before!, { done: [], failed: [0], unfinished: [[1, 2]] });
      await s.commit(job, part!, {
        done: [[2, 4]],
        failed: [4],
        unfinished: [[6, 8]],
        more: { kept: { from: 5, to: 6 } },
      });
      const range = { kind: 'map' as const, from: 2, to: 8 };
      expect(await s.store.loadParts({ job, generation: 1, range })).toMatchObject({
        parts: [{ part: 'map:5-6', live: [{ attempt: 1, node: node1 }] }, { part: 'map:6-8' }],
        counts: { committed: 2, failed: 1, open: 2, firstFailure: { item: 4 } },
        more: false,
      });
      const other = await s.store.loadParts({ job, generation: 1, range: { ...range, kind: 'reduce' } });
      expect(other).toEqual({ parts: [], more: false, counts: { committed: 0, failed: 0, open: 0 } });
      expect(await s.store.loadParts({ job, generation: 2, range })).toEqual({ parts: [], more: false });
    });

    it('never assigns an item to two parts, and never creates parts for items that are not stored, for any request', async () => {
      const job = await s.create();
      await s.assign(job, [0, 4]);
      const cases = [
        { parts: [formatPartId('map', 2, 6, 0)], cut: 6 },
        { parts: [formatPartId('map', 5, 6, 0)], cut: 6 },
        { parts: [formatPartId('map', 4, 6, 0)], cut: 7 },
        { parts: [formatPartId('map', 4, 11, 0)], cut: 11 },
        { parts: [formatPartId('map', 4, 6, 1)], cut: 6 },
        { cut: 9 },
      ];
      for (const batch of cases) expect(await s.save(job, batch)).toMatchObject({ outcome: 'saved', stale: [job] });
      expect(await s.open(job)).toEqual(['map:0-4']);
      expect((await s.store.getJob({ job })).job?.cut).toBe(4);
      expect(
        await s.save(job, { parts: [formatPartId('map', 4, 6, 0), formatPartId('map', 6, 10, 0)], cut: 10 }),
      ).toMatchObject({ stale: [] });
    });

    it('cannot advance a job while a part is open or items do not belong to parts, and advances it once', async () => {
      const job = await s.create();
      const [a] = await s.assign(job, [0, 5]);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      await s.commit(job, a!);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      const [b] = await s.assign(job, [5, 10]);
      expect((await s.advance(job, 'succeeded')).outcome).toBe('partsOpen');
      await s.commit(job, b!);
      expect(await s.advance(job, 'succeeded')).toMatchObject({ outcome: 'advanced', job: { state: 'succeeded' } });
      expect((await s.advance(job, 'succeeded')).outcome).toBe('advanced');
      expect((await s.advance(job, 'failed')).outcome).toBe('jobEnded');
      expect(await s.drainEvents()).toEqual(['running 1', 'succeeded 1']);
    });

    it('cannot advance a job if its leader counted more or fewer failures than the store', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 0 } }));
      await s.commit(job, part, { done: [[0, 8]], failed: [8, 9] });
      const advance = async (to: 'succeeded' | 'failed', failed?: number) =>
        (await s.advance(job, to, [], 1, s.store, failed)).outcome;
      for (const known of [0, 1, 3]) expect(await advance('succeeded', known)).toBe('partsOpen');
      expect((await s.store.getJob({ job })).job?.state).toBe('running');
      expect(await advance('succeeded', 2)).toBe('advanced');
      expect(await advance('succeeded', 0)).toBe('advanced');
      const other = await s.create(createJobSpec({ options: { retries: 0 } }));
      await s.commit(other, (await s.assign(other, [0, 10]))[0]!, { done: [[0, 9]], failed: [9] });
      expect((await s.advance(other, 'failed', [], 1, s.store, 0)).outcome).toBe('advanced');
    });

    it('cannot complete a job as succeeded if a complete part or a step failed', async () => {
      const [job, part] = await s.start();
      await s.commit(job, part, { done: [], more: { fatal: { code: 'SCRIPT_IMPORT', message: 'no module x' } } });
      for (const to of ['succeeded', 'gathering'] as const)
        expect((await s.advance(job, to, [], 1, s.store, 10)).outcome).toBe('partsOpen');
      expect((await s.advance(job, 'failed')).outcome).toBe('advanced');
      const step = await s.create(createJobSpec({ functions: { gather: true }, options: { retries: 0 } }));
      const [map] = await s.assign(step, [0, 10]);
      await s.commit(step, map!);
      const gather = formatPartId('gather', 0, 1, 0);
      await s.advance(step, 'gathering', [gather]);
      await s.save(step, { attempts: [[gather, 1]] });
      await s.commit(step, gather, { done: [], failed: [0] });
      expect((await s.advance(step, 'succeeded', [], 1, s.store, 0)).outcome).toBe('partsOpen');
      expect((await s.advance(step, 'failed')).outcome).toBe('advanced');
    });

    it('creates the parts of the steps when the job becomes `gathering`, and retries a failed one', async () => {
      const [job, part] = await s.start(createJobSpec({ functions: { reduce: true } }));
      await s.commit(job, part, { rows: [] });
      const reduces = [formatPartId('reduce', 0, 1, 0), formatPartId('reduce', 1, 2, 0)];
      expect((await s.advance(job, 'gathering', reduces)).outcome).toBe('advanced');
      expect((await s.advance(job, 'gathering', reduces)).outcome).toBe('advanced');
      expect(await s.open(job)).toEqual(reduces);
      await s.save(job, { attempts: reduces.map((p) => [p, 1] as const) });
      const row = { kind: 'reduce' as const, bucket: 0, from: 1, to: 2, seq: 0 };
      await s.commit(job, reduces[1]!, { rows: [{ row, text: '{"key":"b","value":1}\n' }] });
      await s.commit(job, reduces[0]!, { done: [], failed: [0] });
      expect(await s.open(job)).toEqual(['reduce:0-1~1']);
      expect(await s.readOutput(job, { kind: 'reduce' })).toBe('{"key":"b","value":1}\n');
      expect(await s.readCounts(job)).toMatchObject({ committed: 10, failed: 0, open: 1 });
    });

    it('can fail a job at any time, which cancels open parts and prevents further commits', async () => {
      const job = await s.create();
      const [part] = await s.assign(job, [0, 5]);
      expect(await s.advance(job, 'failed')).toMatchObject({
        outcome: 'advanced',
        job: { state: 'failed', failure: { code: 'TEST' } },
      });
      expect((await s.commit(job, part!)).outcome).toBe('jobEnded');
      expect(await s.readCounts(job)).toEqual({ committed: 0, failed: 0, open: 0 });
      const { parts } = await s.store.listParts({ job, limit: 10 });
      expect(parts).toMatchObject([{ part, state: 'cancelled', attempts: [{ state: 'ended' }] }]);
      expect(await s.store.loadJobs({})).toEqual({ jobs: [], more: false });
    });

    it('completes the job once after two concurrent last commits on two instances, and keeps both', async () => {
      for (let round = 0; round < 5; round++) {
        const job = await s.create();
        const [a, b] = await s.assign(job, [0, 5, 10]);
        const finish = async (part: typeof a, store: Scenario['store']) => {
          await s.commit(job, part!, {}, 1, 1, store);
          return (await s.advance(job, 'succeeded', [], 1, store)).outcome;
        };
        const outcomes = await Promise.all([finish(a, s.store), finish(b, s.other)]);
        expect(outcomes).toContain('advanced');
        expect((await s.store.getJob({ job })).job?.state).toBe('succeeded');
        expect(await s.readOutput(job)).toBe('0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n');
        expect((await s.drainEvents()).filter((event) => event.startsWith('succeeded'))).toHaveLength(1);
      }
    });

    it('completes the job either with a cancellation or with the last commit, never with both', async () => {
      for (let round = 0; round < 10; round++) {
        const [job, part] = await s.start();
        const finish = async () => {
          const { outcome } = await s.commit(job, part, {}, 1, 1, s.store);
          return [outcome, (await s.advance(job, 'succeeded', [], 1, s.store)).outcome];
        };
        const [[commit, advance], cancel] = await Promise.all([finish(), s.other.cancelJob({ job, reason: 'race' })]);
        const { job: record } = await s.store.getJob({ job });
        if (record?.state === 'succeeded')
          expect({ commit, advance, outcome: cancel.outcome }).toEqual({
            commit: 'committed',
            advance: 'advanced',
            outcome: 'ended',
          });
        else
          expect({ state: record?.state, advance, outcome: cancel.outcome }).toEqual({
            state: 'cancelled',
            advance: 'jobEnded',
            outcome: 'cancelled',
          });
        expect(await s.readOutput(job)).toBe(commit === 'committed' ? '0\n1\n2\n3\n4\n5\n6\n7\n8\n9\n' : '');
        expect(await s.readCounts(job)).toMatchObject({ open: 0, committed: commit === 'committed' ? 10 : 0 });
      }
    });

    it('cancels a job once, accepts a repeated cancellation, and rejects it after the job ended', async () => {
      const job = await s.create();
      expect(await s.store.cancelJob({ job, reason: 'enough' })).toMatchObject({
        outcome: 'cancelled',
        job: { state: 'cancelled', failure: { message: 'enough' } },
      });
      expect((await s.store.cancelJob({ job, reason: 'enough' })).outcome).toBe('alreadyCancelled');
      const done = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 0 } }));
      await s.advance(done, 'succeeded');
      expect((await s.store.cancelJob({ job: done, reason: 'late' })).outcome).toBe('ended');
      expect((await s.store.cancelJob({ job: parseJobId('nobody'), reason: 'late' })).outcome).toBe('unknown');
      expect(await s.drainEvents()).toEqual(['running 1', 'cancelled 1', 'running 1', 'succeeded 1']);
    });
  });
}
