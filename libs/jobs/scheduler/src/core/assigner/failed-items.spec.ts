import { type JobSpec, commandSchema } from '@das/contracts';
import { Scenario, createJobRecord, openPart } from '../../testing/assigner.scenario.js';

const failure = (item: number) => ({ code: 'ITEM_RAISED', message: 'ValueError: no', item });
const failures = (count: number) => Array.from({ length: count }, (_, i) => failure(i));
const optionsWith = (overrides: Partial<JobSpec['options']>) => ({
  options: { ...createJobRecord('x', 1).spec.options, ...overrides },
});
/** Returns a job of two parts with 50 items each. */
const twoParts = (overrides: Partial<JobSpec['options']>) =>
  createJobRecord('j', 100, { spec: optionsWith({ itemsPerPart: 50, ...overrides }) });

describe('a job with failed items', () => {
  it.each([
    ['fails if nothing is tolerated', 0, 1, 'failed'],
    ['succeeds while the number of failed items is tolerated', 2, 2, 'succeeded'],
    ['fails above the tolerated number', 2, 3, 'failed'],
    ['succeeds within the tolerated share', '5%', 5, 'succeeded'],
    ['fails above the tolerated share', '5%', 6, 'failed'],
  ])('runs all of its items and then %s', (_rule, tolerate, failed, outcome) => {
    const cluster = Scenario.withNode(1);
    const [first] = cluster.load(twoParts({ tolerate })).attempts;
    const planned = cluster.finish(first!, { items: 50 - failed, failed: failures(failed) });
    expect(planned.advances).toEqual([]);
    const { advances } = cluster.finish(planned.attempts[0]!);
    expect(advances.map(({ to }) => to)).toEqual([outcome]);
    if (outcome === 'failed') expect(advances[0]?.failure).toMatchObject({ item: 0, message: 'ValueError: no' });
  });

  it.each([{}, { halt: 'now' }])('runs the other items after many that were in doubt: %j', (options) => {
    const cluster = Scenario.withNode(1);
    const [first] = cluster.load(twoParts(options)).attempts;
    const failed = failures(50).map((one) => ({ ...one, code: 'ITEM_IN_DOUBT' }));
    expect(cluster.finish(first!, { items: 0, failed }).attempts).toHaveLength(1);
  });

  it('stops its running parts with halt `now`', () => {
    const cluster = Scenario.withNode(2);
    const [first] = cluster.load(twoParts({ halt: 'now' })).attempts;
    expect(cluster.finish(first!, { items: 49, failed: failures(1) }).drops).toMatchObject([{ graceMs: 2_000 }]);
  });

  it('starts no new part with halt `soon`, and fails when the running parts have ended', () => {
    const cluster = Scenario.withNode(2);
    const record = createJobRecord('j', 200, { spec: optionsWith({ itemsPerPart: 50, halt: 'soon' }) });
    const [first, second] = cluster.load(record).attempts;
    const planned = cluster.finish(first!, { items: 49, failed: failures(1) });
    expect({ advances: planned.advances, attempts: planned.attempts }).toEqual({ advances: [], attempts: [] });
    expect(cluster.finish(second!).advances).toMatchObject([{ to: 'failed' }]);
  });

  it('ignores `halt` while the failed items are tolerated', () => {
    const cluster = Scenario.withNode(1);
    const [first] = cluster.load(twoParts({ halt: 'soon', tolerate: 1 })).attempts;
    expect(cluster.finish(first!, { items: 49, failed: failures(1) }).attempts).toHaveLength(1);
  });

  it.each([
    ['ends early after 20 failures without a success', {}, 0, 20, true],
    ['continues after 19 failures', {}, 0, 19, false],
    ['continues if an item has succeeded', {}, 1, 20, false],
    ['continues if all items may fail', { tolerate: '100%' }, 0, 20, false],
    ['continues if the tolerated number includes all items', { tolerate: 100 }, 0, 20, false],
    ['continues if it shares its workers', { shareWorkers: true }, 0, 20, false],
    ['ends early if only some items may fail', { tolerate: '90%' }, 0, 20, true],
  ])('%s', (_rule, options, committed, failed, ends) => {
    const counts = { committed, failed, firstFailure: failure(0) };
    const { advances } = new Scenario().load(
      createJobRecord('j', 100, { cut: 50, spec: optionsWith(options) }),
      counts,
    );
    expect(advances).toMatchObject(ends ? [{ to: 'failed', unlessDone: true }] : []);
    if (ends) expect(advances[0]?.failure?.hint).toMatch(/none succeeded/);
  });

  it.each([
    ['continues after ordinary failures', 0, 'COMMAND_FAILED', false],
    ['ends early if its first 20 items could not run', 0, 'COMMAND_NOT_RUN', true],
    ['continues if later items could not run', 1, 'COMMAND_NOT_RUN', false],
  ])('of a command %s', (_rule, part, code, ends) => {
    const cluster = Scenario.withNode(2);
    const spec = { ...optionsWith({ itemsPerPart: 20 }), command: commandSchema.parse({}) };
    const { attempts } = cluster.load(createJobRecord('j', 100, { spec }));
    const failed = failures(20).map((one) => ({ ...one, code, item: one.item + 20 * part }));
    expect(cluster.finish(attempts[part]!, { items: 0, failed }).advances).toMatchObject(
      ends ? [{ to: 'failed' }] : [],
    );
  });

  it('starts no further part if output cannot be stored', () => {
    const cluster = Scenario.withNode(1);
    const [first] = cluster.load(twoParts({ tolerate: '100%' })).attempts;
    const planned = cluster.finish(first!, { items: 49, failed: [{ ...failure(0), code: 'OUTPUT_LOST' }] });
    expect({ attempts: planned.attempts, advances: planned.advances }).toMatchObject({
      attempts: [],
      advances: [{ failure: { code: 'OUTPUT_LOST' } }],
    });
  });

  it('lets the running parts finish, and starts no other, if the files of an item could not return', () => {
    const cluster = Scenario.withNode(2);
    const spec = optionsWith({ itemsPerPart: 1, tolerate: '100%' });
    const { attempts } = cluster.load(createJobRecord('j', 100, { spec }));
    const kept = cluster.finish(attempts[0]!, { items: 0, failed: [{ ...failure(0), code: 'FILES_KEPT' }] });
    const rest = attempts.slice(1).map((attempt) => cluster.finish(attempt, { items: 1 }));

    expect(kept).toMatchObject({ attempts: [], advances: [] });
    expect(rest.at(-1)!).toMatchObject({ attempts: [], advances: [{ to: 'failed', failure: { code: 'FILES_KEPT' } }] });
  });

  it('fails with the failure of its first item, whichever was reported first', () => {
    const cluster = Scenario.withNode(2);
    const [first, second] = cluster.load(twoParts({})).attempts;
    cluster.finish(second!, { items: 49, failed: [failure(70)] });
    expect(cluster.finish(first!, { items: 49, failed: [failure(3)] }).advances).toMatchObject([
      { failure: { item: 3 } },
    ]);
  });

  it('waits once for the report of a success that only the store knows, before it reloads the job', () => {
    const cluster = Scenario.withNode(2);
    const record = twoParts({ itemsPerPart: 20 });
    const [first] = cluster.load(record).attempts;
    const refusal = { kind: 'advanced', job: first!.job, outcome: 'partsOpen', unlessDone: true, parts: [] } as const;
    cluster.finish(first!, { items: 0, failed: failures(20) });
    expect(cluster.do(refusal)).toMatchObject({ loads: [], advances: [] });
    expect(cluster.wait(500).do({ kind: 'tick' }).advances).toHaveLength(1);
    expect(cluster.do(refusal).loads).toEqual(['j']);
  });

  it('starts only retries after 20 failures without a success', () => {
    const cluster = Scenario.withNode(1);
    const [first] = cluster.load(createJobRecord('j', 1_000, { spec: optionsWith({ itemsPerPart: 30 }) })).attempts;
    const retry = (item: number) => openPart('map', item, item + 1, { tries: 1 });
    const retries = Array.from({ length: 20 }, (_, item) => retry(item));
    let [next] = cluster.finish(first!, { items: 0, children: [openPart('map', 20, 30), ...retries] }).attempts;
    for (const { part } of retries.slice(0, -1)) {
      expect(next?.part).toBe(part);
      [next] = cluster.finish(next!, { items: 0, children: [] }).attempts;
    }
    expect(next?.part).toBe('map:19-20~1');
    expect(cluster.finish(next!, { items: 1 }).attempts[0]?.part).toBe('map:20-30');
  });

  it('counts an item once if both the store and its node report it', () => {
    const cluster = Scenario.withNode(1);
    const record = twoParts({ tolerate: 1, halt: 'now' });
    const [attempt] = cluster.load(record).attempts;
    const counts = { failed: 1, firstFailure: failure(0) };
    expect(cluster.load(record, counts).advances).toEqual([]);
    expect(cluster.finish(attempt!, { items: 49, failed: [failure(0)] }).advances).toEqual([]);
    expect(cluster.load(record, { ...counts, failed: 2 }).drops).toHaveLength(1);
    expect(cluster.wait(10_000).load(record, counts).advances).toMatchObject([{ to: 'failed', failed: 2 }]);
  });

  it('uses a tolerated share only when the number of items is final', () => {
    const cluster = Scenario.withNode(2);
    const { functions } = createJobRecord('x', 1).spec;
    const spec = { functions: { ...functions, split: true }, input: { kind: 'split' as const } };
    const options = optionsWith({ tolerate: '50%', halt: 'now' });
    const record = createJobRecord('j', 2, { state: 'splitting', sealed: false, spec: { ...spec, ...options } });
    const map = cluster.load(record).attempts.find(({ part }) => part.startsWith('map'));
    expect(cluster.finish(map!, { items: 0, failed: [failure(0)] }).advances).toEqual([]);
  });

  it('fails immediately if a whole part or a step failed', () => {
    for (const report of [{ fatal: failure(0) }, { kind: 'gather' as const, failed: [failure(0)] }]) {
      const cluster = Scenario.withNode(1);
      const [attempt] = cluster.load(twoParts({ tolerate: 50 })).attempts;
      expect(cluster.finish(attempt!, report).advances).toMatchObject([{ to: 'failed' }]);
    }
  });

  it('fails under a new leader if the store counted too many failed items', () => {
    const planned = new Scenario().load(createJobRecord('j', 10, { cut: 10 }), { failed: 1, firstFailure: failure(3) });
    expect(planned.advances).toMatchObject([{ to: 'failed', failure: { item: 3 } }]);
  });

  it('reports the first of several failures and their number', () => {
    const counts = { failed: 3, firstFailure: { ...failure(1), hint: 'look.' } };
    const fail = (spec: Partial<JobSpec>, known: object = counts) =>
      new Scenario().load(createJobRecord('j', 10, { cut: 10, spec }), known).advances[0]?.failure;
    expect(fail({})).toMatchObject({ item: 1, hint: '3 items failed; this is the first; look.' });
    expect(fail(optionsWith({ tolerate: 2 }))?.hint).toBe(
      '3 items failed, but --tolerate permits only 2; this is the first; look.',
    );
    const sentence = { failed: 3, firstFailure: { ...failure(1), hint: 'Let it be' } };
    expect(fail({}, sentence)?.hint).toBe('3 items failed; this is the first. Let it be');
    expect(fail({}, { failed: 3 })?.message).toContain('3 items');
  });
});
