import process from 'node:process';
import { NodeRuntime } from '../nodejs/nodejs-runtime.js';
import type { ScriptJob, ScriptText, Work } from '../ports/runtime.js';
import { benchHarness } from '../testing/bench-harness.js';
import { plainCommand } from '../testing/limited.js';
import { useWorkers } from '../testing/runtime-harness.js';
import { mapRange, runPart } from '../testing/runtime-parts.js';

const python = useWorkers(() => benchHarness({ how: 'fork' }));
const node = useWorkers(() => benchHarness({ runtime: new NodeRuntime(process.execPath) }));
const command = { ...plainCommand, perItem: true, results: 'json' } as const;

/** Loads code, and returns its worker. */
async function load(language: ScriptText['language'], text: string) {
  const isNode = language === 'javascript';
  const more: Partial<ScriptJob> = language === 'command' ? { command } : {};
  return (await (isNode ? node : python).load({ language, filename: isNode ? 'job.mjs' : 'job.py', text, ...more }))
    .worker;
}
const mapWith = (to: number, more: object): Work => ({ ...mapRange(0, to), ...more });

describe.each([
  ['python', 'def map(n): return n'],
  ['javascript', 'export const map = (n) => n;'],
  ['command', 'echo {}'],
] as const)('with a rate, a %s worker', (language, text) => {
  it('needs a valid permit for each item, and counts as waiting until it has one', async () => {
    const worker = await load(language, text);
    const waits: boolean[] = [];
    const waitForStart = async () => ({ untilMs: waits.push(worker.waitsForUs) % 2 === 1 ? 0 : 2 ** 50 });
    const { lines } = await runPart(worker, mapWith(3, { startsAhead: 2 }), { waitForStart });
    expect([lines, waits]).toEqual([['0', '1', '2'], Array(6).fill(true)]);
  });
});
