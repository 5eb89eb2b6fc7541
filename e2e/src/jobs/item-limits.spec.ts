// @tier release
// The outcome of a job must not depend on how its items are cut into parts.
import { clusterForTests, parseLines, shared } from '../support/harness.js';

const running = clusterForTests(shared.twoNodes);

/** Each item takes 0.1 s, so a single part exceeds the limits as a whole. The last item exceeds them alone. */
const count = 22;
const last = count - 1;
const wall = { limits: { wallMs: 1_500 } };

const sleeper = `import time\ndef map(n):\n    time.sleep(600 if n == ${last} else 0.1)\n    return n`;
const waiter = `export const map = (n) => new Promise((done) => setTimeout(done, n === ${last} ? 600_000 : 100, n));`;
const pause = (item: string): string => `if [ ${item} = ${last} ]; then sleep 600; else sleep 0.1; fi; echo ${item}`;
const toCommand = (text: string) => ({ code: { language: 'command', text }, command: { results: 'json' } });

/** Runs a job with the smallest parts and with one part. In both, only the last item must fail, with a message that contains `reason`. */
async function compareCuts(name: string, job: object, reason: string): Promise<void> {
  const smallest = 'itemsPerSlot' in job ? Number(job.itemsPerSlot) : 1;
  const run = async (itemsPerPart: number): Promise<unknown[]> => {
    const { id } = await running.runJob({
      ...job,
      input: { range: [0, count] },
      itemsPerPart,
      retries: 0,
      tolerate: count,
    });
    return parseLines(await running.node(1).results(id));
  };
  const failed = { $error: expect.objectContaining({ item: last, message: expect.stringContaining(reason) }) };
  const expected = [...Array(last).keys(), failed];
  expect([name, ...(await Promise.all([run(1_000), run(smallest)]))]).toEqual([name, expected, expected]);
}

const python = (text: string) => ({ code: { language: 'python', text } });
const javascript = { code: { language: 'javascript', text: waiter } };
const lines = `while read n; do ${pause('$n')}; done`;

/** The jobs mostly sleep, so they run at the same time. */
const compareAll = (jobs: Record<string, object>, options: object, reason: string): Promise<unknown> =>
  Promise.all(Object.entries(jobs).map(([name, job]) => compareCuts(name, { ...job, ...options }, reason)));

describe('a limit fails the same item with small and with large parts', () => {
  it('--timeout', async () => {
    const jobs = {
      Python: python(sleeper),
      JavaScript: javascript,
      'a command': toCommand(pause('{}')),
      'a command that reads many lines': toCommand(lines),
      'Python with several items at once': { ...python(sleeper), itemsPerSlot: 2 },
      'JavaScript with several items at once': { ...javascript, itemsPerSlot: 2 },
      'several commands at once': { ...toCommand(pause('{}')), itemsPerSlot: 2 },
    };
    await compareAll(jobs, wall, `item ${last + 1}: ran for more than 1.5 s`);
  });

  it('--set progress-timeout', async () => {
    const job = { ...toCommand(`${lines} | tac | tac`), timeoutMs: 1_500 };
    await compareCuts('a command that prints its lines at the end', job, 'no progress for 1.5 s');
  });
});
