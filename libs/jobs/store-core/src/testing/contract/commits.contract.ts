/// <reference types="jest" />
import { formatPartId } from '@das/contracts';
import { type NewScenario, mapRow, node1, node2, createJobSpec, type Scenario } from './scenario.js';

export function commitRules(given: NewScenario): void {
  describe('commits', () => {
    let s: Scenario;
    beforeEach(async () => {
      s = await given();
    });

    it('accepts exactly one attempt, and recognizes its repeated commit', async () => {
      const [job, part] = await s.start();
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      expect((await s.commit(job, part, { node: node2 }, 2)).outcome).toBe('committed');
      expect((await s.commit(job, part, {}, 1)).outcome).toBe('staleAttempt');
      expect((await s.commit(job, part, {}, 2)).outcome).toBe('alreadyCommitted');
      const { parts } = await s.store.listParts({ job, limit: 10 });
      expect(parts.map(({ state, attempts }) => [state, attempts.map((a) => a.state)])).toEqual([
        ['committed', ['ended', 'committed']],
      ]);
      expect(await s.readOutput(job)).toBe(mapRow(0, 10).text);
    });

    it('refuses the commit of a node for the attempt of another node', async () => {
      const [job, part] = await s.start();
      await expect(s.commit(job, part, { node: node2 })).rejects.toMatchObject({ code: 'NOT_YOUR_ATTEMPT' });
      expect((await s.commit(job, part)).outcome).toBe('committed');
    });

    it('rejects an attempt that was ended, that does not exist, or that belongs to another generation', async () => {
      const [job, part] = await s.start();
      await s.save(job, { ended: [[part, 1]] });
      for (const [attempt, generation] of [
        [1, 1],
        [7, 1],
        [1, 2],
      ] as const)
        expect((await s.commit(job, part, {}, attempt, generation)).outcome).toBe('staleAttempt');
      expect(await s.readOutput(job)).toBe('');
      expect(await s.open(job)).toEqual([part]);
    });

    it.each([1, 2])('accepts the first commit of two live attempts, and ends the other: %i', async (winner) => {
      const [job, part] = await s.start();
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      expect((await s.commit(job, part, {}, winner)).outcome).toBe('committed');
      expect((await s.commit(job, part, {}, 3 - winner)).outcome).toBe('staleAttempt');
      expect(await s.readOutput(job)).toBe(mapRow(0, 10).text);
    });

    it.each([1, 2])('counts a failure only if no other attempt of the part runs: %i fails first', async (first) => {
      const [job, part] = await s.start();
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      const failing = { done: [[0, 9]], failed: [9] } as const;
      const fatal = { done: [], more: { fatal: { code: 'TEST', message: 'the import failed' } } };
      for (const outcome of [failing, fatal])
        expect((await s.commit(job, part, outcome, first)).outcome).toBe('staleAttempt');
      await s.save(job, { ended: [[part, first]] });
      const reply = await s.commit(job, part, failing, 3 - first);
      expect(reply).toMatchObject({ outcome: 'committed', children: [{ from: 9, tries: 1 }] });
    });

    it('accepts a commit with unfinished items from the first of two live attempts, but not from the second', async () => {
      const [job, part] = await s.start();
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      const some = { done: [[0, 4]], unfinished: [[4, 10]] } as const;
      expect((await s.commit(job, part, some, 2)).outcome).toBe('staleAttempt');
      expect((await s.commit(job, part, some, 1)).outcome).toBe('committed');
    });

    it('rejects the output of an attempt that has lost its locks together with its node', async () => {
      const [job, part] = await s.start();
      const ended = [{ job, generation: 1, part, attempt: 1, reason: 'its node was lost', end: 'nodeLost' as const }];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      await s.save(job, { attempts: [[part, 2]] });
      const locking = { more: { usesLocks: true } };
      expect(await s.commit(job, part, locking, 1)).toMatchObject({ outcome: 'staleAttempt' });
      expect(await s.commit(job, part, locking, 2)).toMatchObject({ outcome: 'committed' });
    });

    it('accepts the output of an attempt whose node was lost and has returned, while the part is open', async () => {
      const [job, part] = await s.start();
      const attempt = { job, generation: 1, part, attempt: 1 };
      const ended = [{ ...attempt, reason: 'its node was lost', end: 'nodeLost' as const }];
      await s.store.savePlan({ leaderRef: s.leaderRef(), parts: [], cuts: [], attempts: [], ended });
      await s.save(job, { attempts: [[part, 2]] }, 1, node2);
      const { row, text } = mapRow(0, 4);
      const staged = await s.store.stageOutput(
        { attempt, rows: [{ ...row, bytes: text.length }] },
        new TextEncoder().encode(text),
      );
      expect(staged).toEqual({ outcome: 'staged', isReplaced: true });
      expect((await s.commit(job, part, { rows: [mapRow(4, 10)] })).outcome).toBe('committed');
      expect((await s.commit(job, part, { node: node2 }, 2)).outcome).toBe('staleAttempt');
      expect(await s.readOutput(job)).toBe(mapRow(0, 10).text);
    });

    it('stores which weaker sandbox modes the parts ran in, even for concurrent commits', async () => {
      const job = await s.create();
      const parts = await s.assign(job, [0, 2, 4, 6, 8]);
      const sandboxes = async () => (await s.store.getJob({ job })).job?.sandboxes;
      const [full, ...weak] = parts;
      await s.commit(job, full!, { more: { sandbox: 'bwrap' } });
      expect(await sandboxes()).toBeUndefined();
      const layers = ['none', 'landlock', 'none'] as const;
      await Promise.all(weak.map((part, n) => s.commit(job, part, { more: { sandbox: layers[n] } })));
      expect(await sandboxes()).toEqual(['landlock', 'none']);
    });

    it('accepts a commit of an attempt from any term', async () => {
      const [job, part] = await s.start();
      await s.lead(node2);
      expect((await s.commit(job, part)).outcome).toBe('committed');
    });

    it('rejects a commit to an ended job', async () => {
      const [job, part] = await s.start();
      await s.store.cancelJob({ job, reason: 'enough' });
      expect((await s.commit(job, part)).outcome).toBe('jobEnded');
      expect(await s.readOutput(job)).toBe('');
    });

    it('divides a part: keeps finished items, retries each failed item alone on another node, and continues the rest', async () => {
      const [job, part] = await s.start();
      const outcome = { done: [[0, 3] as const, [4, 6] as const], failed: [3], unfinished: [[6, 10] as const] };
      const reply = await s.commit(job, part, outcome);
      expect(reply.outcome).toBe('committed');
      expect(reply.failed).toEqual([]);
      expect(reply.children).toMatchObject([
        { part: 'map:3-4~1', tries: 1, avoid: node1, state: 'pending', lastAttempt: 0, live: [] },
        { part: 'map:6-10', tries: 0, state: 'pending', lastAttempt: 0, live: [] },
      ]);
      expect(await s.open(job)).toEqual(['map:3-4~1', 'map:6-10']);
      expect(await s.readCounts(job)).toEqual({ committed: 5, failed: 0, open: 2 });
      const again = await s.commit(job, part, outcome);
      expect(again).toMatchObject({
        outcome: 'alreadyCommitted',
        children: [{ part: 'map:3-4~1' }, { part: 'map:6-10' }],
      });
    });

    it('confirms a repeated commit as the same one only if it had the same effect', async () => {
      const job = await s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 30 } }));
      const [whole, divided, retried] = await s.assign(job, [0, 10, 20, 30]);
      const isSame = async (...args: [typeof whole, Parameters<typeof s.commit>[2]?]) =>
        (await s.commit(job, args[0]!, args[1])).isSame === true;
      const rest = { done: [[10, 13]], unfinished: [[13, 20]] } as const;
      expect(await isSame(whole)).toBe(false);
      expect(await isSame(divided, rest)).toBe(false);
      await isSame(retried, { done: [[20, 29]], failed: [29] });
      expect(await isSame(whole)).toBe(true);
      expect(await isSame(divided, rest)).toBe(true);
      expect(await isSame(whole, { done: [[0, 5]], unfinished: [[5, 10]] })).toBe(false);
      expect(await isSame(divided, { done: [[10, 20]] })).toBe(false);
      expect(
        await isSame(divided, {
          ...rest,
          unfinished: [
            [13, 15],
            [15, 20],
          ],
        }),
      ).toBe(false);
      expect(await isSame(retried, { done: [[20, 30]] })).toBe(false);
    });

    it('makes the kept items a part whose attempt continues on the same node', async () => {
      const [job, part] = await s.start();
      const outcome = { done: [[0, 3] as const], unfinished: [[4, 10] as const], more: { kept: { from: 3, to: 4 } } };
      const children = [
        { part: 'map:3-4', tries: 0, state: 'assigned', lastAttempt: 1, live: [{ attempt: 1, node: node1 }] },
        { part: 'map:4-10', state: 'pending', live: [] },
      ];
      const reply = await s.commit(job, part, outcome);
      expect(reply).toMatchObject({ outcome: 'committed', children });
      expect(reply.children[1]).not.toHaveProperty('cooldownMs');
      expect(await s.commit(job, part, outcome)).toMatchObject({ outcome: 'alreadyCommitted', children });
      expect((await s.commit(job, formatPartId('map', 3, 4, 0))).outcome).toBe('committed');
      expect(await s.readOutput(job)).toBe(mapRow(0, 4).text);
    });

    it.each([
      ['are the whole part', { done: [], more: { kept: { from: 0, to: 10 } } }],
      ['are also done', { more: { kept: { from: 3, to: 4 } } }],
      ['would lose their locks', { done: [[0, 9] as const], more: { kept: { from: 9, to: 10 }, usesLocks: true } }],
    ])('rejects kept items that %s', async (_, outcome) => {
      const [job, part] = await s.start();
      await expect(s.commit(job, part, outcome)).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
    });

    it('fails an item permanently after its last retry, and stores its error at its position', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 1 } }));
      await s.commit(job, part, {
        done: [
          [0, 5],
          [6, 10],
        ],
        failed: [5],
      });
      const retry = formatPartId('map', 5, 6, 1);
      await s.save(job, { attempts: [[retry, 1]] }, 1, node2);
      const reply = await s.commit(job, retry, { done: [], failed: [5], node: node2 });
      expect(reply.failed).toMatchObject([{ item: 5, message: 'item 5 raised', node: node2, part: retry }]);
      expect(await s.readCounts(job)).toMatchObject({ committed: 9, failed: 1, open: 0, firstFailure: { item: 5 } });
      const lines = (await s.readOutput(job)).split('\n');
      expect(JSON.parse(lines[5] ?? '')).toEqual({
        $error: { code: 'SCRIPT_RAISED', message: 'item 5 raised', item: 5 },
      });
      expect([...lines.slice(0, 5), ...lines.slice(6, 10)]).toEqual(['0', '1', '2', '3', '4', '6', '7', '8', '9']);
      expect(await s.readOutput(job, { skipFailed: true })).toBe(mapRow(0, 5).text + mapRow(6, 10).text);
    });

    it('marks a part without further retries as failed, and counts it', async () => {
      const [job, part] = await s.start();
      const fatal = { code: 'SCRIPT_IMPORT', message: 'no module named x' };
      const reply = await s.commit(job, part, { done: [], more: { fatal } });
      expect(reply).toMatchObject({ outcome: 'committed', children: [], failed: [fatal] });
      expect(await s.readCounts(job)).toMatchObject({ committed: 0, failed: 10, open: 0, fatal });
      expect(await s.readOutput(job)).toBe('');
    });

    it('returns the failures of a commit again if the reply was lost', async () => {
      const job = await s.create(createJobSpec({ options: { retries: 0 }, input: { kind: 'range', from: 0, to: 30 } }));
      const [split, whole, fatal] = await s.assign(job, [0, 10, 11, 30]);
      const again = async (part: typeof split, outcome: Parameters<typeof s.commit>[2]) => {
        const first = await s.commit(job, part!, outcome);
        expect(first.failed.length).toBeGreaterThan(0);
        expect(await s.commit(job, part!, outcome)).toEqual({
          children: first.children,
          failed: first.failed,
          outcome: 'alreadyCommitted',
        });
        return first.failed;
      };
      const failed = await again(split, { done: [[0, 7]], failed: [7, 9], unfinished: [[8, 9]] });
      expect(failed).toMatchObject([
        { item: 7, part: split, node: node1 },
        { item: 9, part: split, node: node1 },
      ]);
      await again(whole, { done: [], failed: [10] });
      const more = { fatal: { code: 'SCRIPT_IMPORT', message: 'no module x' } };
      expect(await again(fatal, { done: [], more })).toEqual([{ ...more.fatal, part: fatal, node: node1 }]);
    });

    it('returns only stored failures, even if another run of the attempt sends different ones', async () => {
      const [job, part] = await s.start(createJobSpec({ options: { retries: 0 } }));
      await s.commit(job, part);
      const more = { fatal: { code: 'SCRIPT_IMPORT', message: 'no module x' } };
      for (const outcome of [
        { done: [[0, 9]] as const, failed: [9] },
        { done: [], more },
      ])
        expect(await s.commit(job, part, outcome)).toEqual({ outcome: 'alreadyCommitted', children: [], failed: [] });
    });

    it('rejects ranges that do not partition the part, and writes nothing', async () => {
      const [job, part] = await s.start();
      const broken = [
        { done: [[0, 9]] },
        {
          done: [
            [0, 6],
            [5, 10],
          ],
        },
        {
          done: [
            [0, 5],
            [6, 10],
          ],
        },
        { done: [[0, 11]] },
        { done: [], unfinished: [[0, 10]] },
        { rows: [mapRow(0, 10), mapRow(0, 10)] },
        { rows: [mapRow(8, 12)] },
      ] as const;
      for (const outcome of broken)
        await expect(s.commit(job, part, outcome)).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      const [request, raw] = s.commitRequest(job, part);
      await expect(s.store.commitPart(request, raw.subarray(1))).rejects.toMatchObject({ code: 'REQUEST_INVALID' });
      expect(await s.open(job)).toEqual([part]);
      expect(await s.readOutput(job)).toBe('');
      expect((await s.commit(job, part)).outcome).toBe('committed');
    });

    it('returns JOB_NOT_FOUND for a job that does not exist', async () => {
      await expect(s.commit(createJobSpec().job, formatPartId('map', 0, 1, 0))).rejects.toMatchObject({
        code: 'JOB_NOT_FOUND',
      });
    });

    it('returns a separate reply for each of many concurrent commits, including rejected ones', async () => {
      const create = () => s.create(createJobSpec({ input: { kind: 'range', from: 0, to: 40 } }));
      const jobs = [await create(), await create()];
      const parts = await Promise.all(jobs.map((job) => s.assign(job, [...Array(41).keys()])));
      const commits = jobs.flatMap((job, j) =>
        parts[j]!.flatMap((part, item) => {
          const store = (item + j) % 2 ? s.store : s.other;
          const bad = item % 10 === 3 ? { done: [] } : {};
          return [
            s.commit(job, part, bad, 1, 1, store).catch((e: { code: string }) => ({ outcome: e.code })),
            s.commit(job, part, {}, 9, 1, store),
          ];
        }),
      );
      const outcomes = (await Promise.all(commits)).map(({ outcome }) => outcome);
      const count = (wanted: string) => outcomes.filter((outcome) => outcome === wanted).length;
      expect(count('committed')).toBe(72);
      expect(count('REQUEST_INVALID')).toBe(8);
      expect(count('staleAttempt')).toBe(80);
      for (const job of jobs) expect(await s.readCounts(job)).toMatchObject({ committed: 36, open: 4 });
    });
  });
}
