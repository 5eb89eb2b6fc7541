// @tier ci
import { existsSync } from 'node:fs';
import { Gate } from '../support/gate.js';
import { clusterForTests, shared, until, parseLines } from '../support/harness.js';
import { listDescendants, readLines } from '../support/processes.js';

const running = clusterForTests(shared.threeNodes);

/** Returns the process ID of a JavaScript worker of this cluster whose script has created the file `e2e-busy`. */
const findBusyWorker = (): number | undefined =>
  running.cluster.nodes
    .flatMap(({ pid }) => listDescendants(pid))
    .filter((pid) => readLines(`/proc/${pid}/cmdline`).join().includes(': JavaScript worker'))
    .find((pid) => existsSync(`/proc/${pid}/cwd/e2e-busy`));

describe('jobs in other languages', () => {
  it('a JavaScript job loses no result if its worker is killed', async () => {
    using gate = new Gate();
    const text = `const fs = require('node:fs');
exports.map = async (n) => {
  while (n === 70 && fs.existsSync('${gate.file}')) {
    fs.writeFileSync('e2e-busy', '');
    await new Promise((done) => setTimeout(done, 50));
  }
  return n * 2;
};`;
    const code = { filename: 'job.cjs', text };
    const job = await running.node(1).submit({ code, input: { range: [0, 200] }, itemsPerPart: 50, ...gate.options });
    const victim = await until('a worker runs the job', async () => findBusyWorker());
    process.kill(victim, 'SIGKILL');
    gate.open();
    expect(await running.waitForEnd(job.id)).toMatchObject({
      state: 'succeeded',
      items: { committed: 200, failed: 0 },
    });
    expect(parseLines(await running.node(2).results(job.id))).toEqual(Array.from({ length: 200 }, (_, n) => n * 2));
  });

  it('a TypeScript job can define split, map, reduce and gather', async () => {
    const text = `enum Kind { Even, Odd }
export function* split(params: { count: number }) { for (let n = 0; n < params.count; n += 1) yield n; }
export const map = (n: number): [string, number][] => [[Kind[n % 2]!, n]];
export const reduce = (key: string, values: number[]): number => values.reduce((a, b) => a + b, 0);
export function* gather(results: Iterable<{ key: string; value: number }>) { for (const { key, value } of results) yield [key, value]; }`;
    const job = await running.node(2).submit({ code: { filename: 'job.ts', text }, params: { count: 1_000 } });
    expect(await running.waitForEnd(job.id)).toMatchObject({ state: 'succeeded' });
    expect(parseLines(await running.node(1).results(job.id))).toEqual([
      ['Even', 249_500],
      ['Odd', 250_000],
    ]);
  });
});
