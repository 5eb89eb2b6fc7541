// @tier release
import type { JobView, Problem } from '@das/contracts';
import * as fc from 'fast-check';
import { type FuzzCase, fuzzCase } from './arbitraries.js';
import { watchHealth } from './health-watch.js';
import { clusterForTests, shared } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

/** Number of submissions. `--nightly` raises it. */
const count = Number(process.env['FUZZ_SUBMISSIONS'] ?? 150);
const atOnce = 8;
/** Maximum time for which a request waits for the end of its job (seconds). */
const waitS = 60;

const running = clusterForTests(shared.twoNodes);

/**
 * IDs of jobs that had not ended within `waitS`. Jobs with a low priority can take that long, because they get few slots. The test waits
 * for these jobs at the end.
 */
const late: string[] = [];

/** Submits a generated request. Returns a text that says what is wrong with the response, or undefined if the response is correct. */
async function findFault(rest: Rest, { type, body }: FuzzCase): Promise<string | undefined> {
  const response = await rest.raw(`/v1/jobs?wait=${waitS}s`, {
    method: 'POST',
    body,
    headers: { 'content-type': type },
  });
  const reply = (await response.json()) as JobView & Problem;
  if (response.ok && reply.finishedAt === undefined) late.push(reply.id);
  if (response.ok) return undefined;
  const isReadable = reply.detail.length > 10 && !/\[object|undefined|\n\s+at |\/dist\//.test(reply.detail);
  return response.status < 500 && isReadable ? undefined : `${response.status} ${reply.code}: ${reply.detail}`;
}

describe('any submission', () => {
  it(
    'is accepted and ends, or is refused with a readable message, while the node stays responsive',
    async () => {
      const rest = running.node(1);
      const cases = (await fc.sample(fuzzCase, { numRuns: count })).entries();
      const stopWatching = watchHealth(`${rest.url}/health/live`);
      const faults: string[] = [];
      const work = async (): Promise<void> => {
        for (const [number, each] of cases) {
          const fault = await findFault(rest, each).catch((error: unknown) => String(error));
          if (fault !== undefined) faults.push(`case ${number}: ${fault}\n${each.body.slice(0, 1_000)}`);
        }
      };
      await Promise.all(Array.from({ length: atOnce }, work));
      for (const id of late) await running.waitForEnd(id);
      await stopWatching();
      expect(faults.slice(0, 20)).toEqual([]);
    },
    60_000 + count * 1_000,
  );
});
