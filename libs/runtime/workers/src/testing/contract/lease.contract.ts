/// <reference types="jest" />
import { setTimeout } from 'node:timers/promises';
import type { Work } from '../../ports/work.js';
import type { StartHarness } from '../runtime-harness.js';
import { base, createPages, runPart } from '../runtime-parts.js';
import type { RuntimeScripts } from '../runtime-scripts.js';

/** A command that reads many items at a time has begun them all, so these rules are for functions. */
export function leaseRules({ it, load }: StartHarness, scripts: RuntimeScripts): void {
  describe('a worker', () => {
    for (const mode of [{}, { batchSize: 1 }, { overlap: { runningMax: 2, startedMax: 2 } }])
      it(`starts no further item after the end of its lease: ${JSON.stringify(mode)}`, async () => {
        const { worker } = await load(scripts.identity);
        const next = createPages({ text: '1\n' }, { text: '2\n3\n' });
        const pages: typeof next = async () => {
          worker.setLease(1);
          // A worker looks at its lease only once in 50 ms.
          await setTimeout(100);
          return next();
        };
        const work: Work = { ...base, kind: 'map', range: { from: 0, to: 3 }, buckets: 0, items: { pages }, ...mode };
        expect((await runPart(worker, work)).lines).toEqual(['1']);
      });
  });
}
