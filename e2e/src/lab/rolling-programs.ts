import type { Gate } from '../support/gate.js';

/* The files of the user in rolling-upgrade.spec.ts. */

export const itemsPerStep = 8;

/** Each gate holds the items of one step. */
export const createJob = (gates: readonly Gate[]): string => `import os, time
gates = ${JSON.stringify(gates.map(({ file }) => file))}
def map(item):
    while os.path.exists(gates[item // ${itemsPerStep}]): time.sleep(0.05)
    return item * 2
`;

/**
 * A program for the client of the previous release. Two callers square numbers with calls, and two with jobs, until the gate opens. One
 * further call waits for the gate in its worker. A failure ends the program.
 */
export const createOldProgram = ({ file, folder }: Gate): string => `
import { existsSync } from 'node:fs';
import { connect } from '@das-node/client';

const das = await connect({ sandbox: true });
const module = new URL('./squares.mjs', import.meta.url);
const held = das.pool(module, { env: [], read: [${JSON.stringify(folder)}] }).run('waitFor', ${JSON.stringify(file)});
const pool = das.pool(module, { env: [], concurrency: 4 });
let next = 0;
const runCall = (number) => pool.run('square', number);
const runJob = async (number) => (await Array.fromAsync((await pool.submit('square', [number])).results()))[0];
async function repeat(run) {
  while (existsSync(${JSON.stringify(file)})) {
    const number = next++;
    console.log('square', number, await run(number));
  }
}
await Promise.all([held, ...[runCall, runCall, runJob, runJob].map(repeat)]);
console.log(await held, 'after', next, 'calls');
await das.close();
`;

/** Uses what is new since the previous release, with the client of this version. */
const newProgram = `
import { connect } from '@das-node/client';

const das = await connect({ sandbox: true });
const pool = das.pool(new URL('./squares.mjs', import.meta.url), { env: [] });
console.log(await pool.run('square', 3));
const job = await pool.submit('square', [4, 5], { tenant: 'acme', delayMs: 1 });
const values = [];
for await (const { index, value } of job.settled()) values[index] = value;
console.log(values.join());
await das.close();
`;

/** The npm package becomes a layer. */
export const projectFiles = {
  'new.mjs': newProgram,
  'node_modules/times/package.json': '{ "name": "times", "version": "1.0.0", "main": "index.js" }',
  'node_modules/times/index.js': 'module.exports = (one, other) => one * other;',
  'layered.mjs': `import times from 'times';\nexport const map = (item) => times(item, 2);\n`,
  'squares.mjs': `
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import times from 'times';

export const square = (number) => pause(500, times(number, number));
export async function waitFor(file) {
  while (existsSync(file)) await pause(50);
  return 'opened';
}
`,
};
