/// <reference types="jest" />
import type { NodeFit, RequestOf, savePlan } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { type NewScenario, createJobSpec, node1, node2, type Scenario } from './scenario.js';

export function timingRules(given: NewScenario): void {
  describe('the timing of an attempt', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    const timing = { slot: 2, phases: [5, 30, 8, 900] };

    it('shows how each node takes part in a job with a workspace', async () => {
      const job = await s.create(createJobSpec({ workspace: { id: 'a'.repeat(64), ownNodes: [node1] } }));
      const [local] = await s.assign(job, [0, 2]);
      const copied = await s.assign(job, [2, 3, 5, 10], 1, node2);
      const commitRemote = (at: number, fetchedBytes: number) =>
        s.commit(job, copied[at]!, { node: node2, more: { timing: { ...timing, fetchedBytes } } });
      await s.commit(job, local!, { more: { timing } });
      await Promise.all([commitRemote(0, 2 ** 33), commitRemote(1, 5)]);
      await commitRemote(2, 0);
      const left = parseNodeId('node-3');
      const cold = parseNodeId('node-4');
      const reason = { message: 'it reads \u0000', hint: 'Include it' };
      const fits: NodeFit[] = [
        { node: node2, fit: { kind: 'warmRemote', epoch: 'e1' } },
        { node: left, fit: { kind: 'left', reason }, causes: [{ kind: 'refused', topic: 'read', ...reason }] },
        { node: cold, fit: { kind: 'coldRemote', epoch: 'e1' } },
      ];
      const saved = [{ node: left, fit: { kind: 'local' } } as const, ...fits].map((one) => ({ job, ...one }));
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended: [], fits: saved });
      const loaded = await s.other.loadParts({ job, generation: 1 });
      expect(loaded.fits).toEqual([
        { node: node1, fit: { kind: 'local' }, items: 2 },
        { ...fits[0], items: 8 },
        ...fits.slice(1),
      ]);
      expect((await s.store.getJob({ job, withNodeStatistics: true })).nodeStatistics).toEqual({
        machines: [
          { name: node1, isSubmitter: true, items: 2 },
          { name: node2, items: 8, fetchedBytes: 2 ** 33 + 5 },
          { name: left, items: 0 },
          { name: cold, items: 0 },
        ],
        causes: [{ kind: 'refused', machines: [left], ...reason }],
      });
      expect((await s.store.getJob({ job })).nodeStatistics).toBeUndefined();
    });

    it('keeps node statistics for a sandbox job that names hosts', async () => {
      const spec = createJobSpec();
      const job = await s.create({ ...spec, options: { ...spec.options, hosts: { [node2]: null } } });
      const [part] = await s.assign(job, [0, 2], 1, node2);
      await s.commit(job, part!, { node: node2, more: { timing, sandbox: 'bwrap', hasHosts: true } });
      const { nodeStatistics } = await s.store.getJob({ job, withNodeStatistics: true });
      expect(nodeStatistics?.machines).toContainEqual({ name: node2, items: 2 });
    });

    it('keeps for a new leader where a part has run and may run, also for the rests of the part', async () => {
      const [job, part] = await s.start();
      const save = (acts: Partial<RequestOf<typeof savePlan>>) =>
        s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended: [], ...acts });
      const load = async () => (await s.other.loadParts({ job, generation: 1 })).parts;
      const ref = { job, generation: 1, part, attempt: 1 };
      const pin = { suspicion: { node: node1, item: 7, message: 'SIGILL' } };
      await save({ ended: [{ ...ref, reason: 'lost', end: 'nodeLost', pin: {} }] });
      expect((await load()).map((one) => [one.pin, one.lostOn])).toEqual([[{}, node1]]);
      await save({ ended: [{ ...ref, reason: 'returned after its adoption', pin }] });
      expect((await load()).map((one) => [one.pin, one.lostOn])).toEqual([[pin, undefined]]);
      await save({ attempts: [{ ...ref, attempt: 2, node: node1, remoteUse: 'final' }] });
      const more = { kept: { from: 2, to: 3 } };
      await s.commit(
        job,
        part,
        {
          done: [[0, 2]],
          unfinished: [
            [3, 7],
            [7, 10],
          ],
          more,
        },
        2,
      );
      expect((await load()).map((one) => [one.pin, one.remoteUse, one.lostOn])).toEqual([
        [{}, 'final', undefined],
        [{}, undefined, undefined],
        [pin, undefined, undefined],
      ]);
    });

    it('is stored with its part', async () => {
      const [job, part] = await s.start();
      await s.commit(job, part, { more: { timing } });
      const { parts } = await s.store.listParts({ job, limit: 10 });
      expect(parts).toMatchObject([{ busyMs: 900, attempts: [{ state: 'committed', ...timing }] }]);
    });

    it.each([true, undefined])('is listed with a divided part on request; traced: %s', async (isTraced) => {
      const job = await s.create();
      const [part] = await s.assign(job, [0, 4]);
      await s.commit(job, part!, { done: [[0, 3]], failed: [3], more: { timing, isTraced } });
      const list = async (withDivided: boolean) =>
        (await s.store.listParts({ job, limit: 10, withDivided })).parts.filter((listed) => listed.part === part);
      expect(await list(false)).toEqual([]);
      expect(await list(true)).toMatchObject([{ attempts: [timing], failures: isTraced ? [{ item: 3 }] : [] }]);
    });

    it('contains only the slot if the node of the attempt was lost', async () => {
      const [job, part] = await s.start();
      const ended = [{ job, generation: 1, part, attempt: 1, reason: 'lost', slot: 3 }];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      const { parts } = await s.store.listParts({ job, limit: 10 });
      expect(parts[0]?.attempts).toMatchObject([{ node: node1, state: 'ended', reason: 'lost', slot: 3 }]);
    });
  });

  describe('a timeline', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    /** Runs five attempts of a job. One divides its part, one is lost with its node, one fails, and two complete their parts. */
    async function runJob() {
      const job = await s.create();
      const [again, lost, failed, done] = await s.assign(job, [0, 4, 6, 7, 10]);
      const timing = (slot: number) => ({ more: { timing: { slot, phases: [0, 0, 0, 12] } } });
      await s.commit(job, again!, { done: [[0, 2]], failed: [2], unfinished: [[3, 4]], ...timing(0) });
      const ended = [
        { job, generation: 1, part: lost!, attempt: 1, reason: 'its node was lost', slot: 1, end: 'nodeLost' as const },
      ];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      await s.save(job, { attempts: [[lost!, 2]] }, 1, node2);
      await s.commit(job, lost!, { node: node2, ...timing(0) }, 2);
      const fatal = { code: 'TEST', message: 'failed' };
      await s.commit(job, failed!, { done: [], rows: [], more: { ...timing(1).more, fatal } });
      await s.commit(job, done!, timing(1));
      return { s, job };
    }
    const counts = { done: 2, again: 1, lost: 1, failed: 1, spare: 0, step: 0, running: 0 };

    it('contains every attempt once, with its slot and outcome', async () => {
      const { s, job } = await runJob();
      const { spans, slots, counts: counted, use } = await s.store.readTimeline({ job, attemptsMax: 10 });
      expect(slots).toEqual([
        [node1, 0],
        [node1, 1],
        [node2, 0],
      ]);
      const rows = spans.out.map(
        (out, i) => `${out} ${spans.item[i]}+${spans.items[i]} ${slots[spans.lane[i]!]!.join('/')}`,
      );
      expect(rows.sort()).toEqual([
        'again 0+2 node-1/0',
        'done 4+2 node-2/0',
        'done 7+3 node-1/1',
        'failed 6+1 node-1/1',
        'lost 4+2 node-1/1',
      ]);
      expect(counted).toEqual(counts);
      expect(use.map(({ items }) => items)).toEqual([2, 4, 2]);
    });

    it.each([
      ['after the finished items', 3, { timing: { slot: 0, phases: [0, 0, 0, 0] } }, [3, 1]],
      ['alone if no item had ended', 0, {}, [1]],
    ])('shows a recalled item from its start, %s', async (_, from, timing, items) => {
      const [job, part] = await s.start();
      const { parts: assigned } = await s.store.listParts({ job, limit: 10 });
      const more = { kept: { from, to: from + 1 }, ...timing };
      const done = from === 0 ? [] : [[0, from] as const];
      const { children } = await s.commit(job, part, { done, unfinished: [[from + 1, 10]], more });
      await s.commit(job, children[0]!.part, { more: { timing: { slot: 0, phases: [0, 0, 0, 20] } } });
      const { spans, startedAt } = await s.store.readTimeline({ job, attemptsMax: 10 });
      expect(spans.items.toSorted().reverse()).toEqual(items);
      expect(spans.start.map((ms) => startedAt + ms)).toEqual(items.map(() => assigned[0]?.attempts[0]?.startedAt));
    });

    it('shows only the attempts of a lost node as lost', async () => {
      const job = await s.create();
      const [lost, returned, , done] = await s.assign(job, [0, 2, 4, 6, 8]);
      const end = { job, generation: 1, attempt: 1, reason: 'ended' };
      const ended = [
        { ...end, part: lost!, slot: 0, end: 'nodeLost' as const },
        { ...end, part: returned!, slot: 1 },
      ];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      await s.commit(job, done!, { more: { timing: { slot: 2, phases: [0, 0, 0, 1] } } });
      await s.store.cancelJob({ job, reason: 'enough' });
      const { spans, startedAt, endedAt, away, ...timeline } = await s.store.readTimeline({ job, attemptsMax: 10 });
      expect(timeline.counts).toMatchObject({ lost: 1, spare: 2, done: 1 });
      expect(away).toHaveLength(1);
      const interrupted = spans.item.indexOf(4);
      expect(startedAt + spans.start[interrupted]! + spans.ms[interrupted]!).toBe(endedAt);
      const { parts } = await s.store.listParts({ job, limit: 10 });
      expect(parts.find(({ from }) => from === 4)?.attempts).toMatchObject([{ state: 'ended', endedAt }]);
    });

    it('shows an attempt that a second one has outrun', async () => {
      const [job, part] = await s.start();
      await s.save(job, { attempts: [[part, 2]] });
      await s.commit(job, part, { more: { timing: { slot: 0, phases: [0, 0, 0, 1] } } }, 2);
      const { counts: counted } = await s.store.readTimeline({ job, attemptsMax: 10 });
      expect(counted).toMatchObject({ done: 1, spare: 1 });
    });

    it('contains only the attempts that ended recently, if they are requested', async () => {
      const { s, job } = await runJob();
      const read = (recentMs: number) => s.store.readTimeline({ job, recentMs, attemptsMax: 10 });
      expect((await read(60_000)).spans.out).toHaveLength(5);
      const { now, spans, bins } = await read(0);
      expect({ out: spans.out, bins }).toEqual({ out: [], bins: undefined });
      expect(now).toBeGreaterThan(0);
    });

    it('has one lane per node if the job runs on many slots, and the same sums', async () => {
      const { s, job } = await runJob();
      const { widths, bins, spans, use, ...timeline } = await s.store.readTimeline({
        job,
        attemptsMax: 10,
        runningNodes: 2,
      });
      expect(timeline.slots.join(' ')).toBe('node-1,0 node-2,0');
      expect(widths).toEqual([2, 1]);
      expect(bins?.busy.length).toBe(2);
      expect(spans.lane).toEqual([0, 0, 0]);
      expect(timeline.counts).toEqual(counts);
      expect(use).toMatchObject([
        { slots: 2, items: 6 },
        { slots: 1, items: 2 },
      ]);
    });

    it('contains only the attempts of the selected nodes', async () => {
      const { s, job } = await runJob();
      const read = async (node: typeof node1) =>
        (await s.store.readTimeline({ job, attemptsMax: 10, nodes: [node] })).spans.out;
      expect((await read(node1)).sort()).toEqual(['again', 'done', 'failed', 'lost']);
      expect(await read(node2)).toEqual(['done']);
    });

    it('has bins instead of all attempts if the job is large, and the same counts', async () => {
      const { s, job } = await runJob();
      const { spans, bins, counts: counted, use } = await s.store.readTimeline({ job, attemptsMax: 1 });
      expect(spans.out.sort()).toEqual(['again', 'failed', 'lost']);
      expect(bins?.busy).toHaveLength(3);
      expect(counted).toEqual(counts);
      expect(use.map(({ items }) => items)).toEqual([2, 4, 2]);
    });
  });
}
