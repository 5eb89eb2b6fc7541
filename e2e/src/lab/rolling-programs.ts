import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Gate } from '../support/gate.js';
import { oldestFolder } from './oldest-release.js';

/* The files of the user in rolling-upgrade.spec.ts. */

export const itemsPerStep = 8;

const quoteOldest = (path: string): string => JSON.stringify(pathToFileURL(join(oldestFolder, path)).href);

/** Each gate holds the items of one step. */
export const createJob = (gates: readonly Gate[]): string => `import os, time
gates = ${JSON.stringify(gates.map(({ file }) => file))}
def map(item):
    while os.path.exists(gates[item // ${itemsPerStep}]): time.sleep(0.05)
    return item * 2
`;

/**
 * A program with the client of 0.3.0. Four callers square numbers until the gate opens, and one further call waits for the gate in its worker.
 * A failed call ends the program. The packer of the client defines DAS_POOL_WORKER in the same way.
 */
export const createOldProgram = ({ file, folder }: Gate): string => `
import { existsSync } from 'node:fs';
import { bundlePoolWorker } from ${quoteOldest('tools/package/bundle-pool-worker.mjs')};
import { connect } from ${quoteOldest('sdk/typescript/dist/index.js')};

globalThis.DAS_POOL_WORKER = await bundlePoolWorker(${JSON.stringify(oldestFolder)});
const das = await connect({ sandbox: true });
const module = new URL('./squares.mjs', import.meta.url);
const held = das.pool(module, { read: [${JSON.stringify(folder)}] }).run('waitFor', ${JSON.stringify(file)});
const pool = das.pool(module, { concurrency: 4 });
let next = 0;
async function call() {
  while (existsSync(${JSON.stringify(file)})) {
    const number = next++;
    console.log('square', number, await pool.run('square', number));
  }
}
await Promise.all([held, call(), call(), call(), call()]);
console.log(await held, 'after', next, 'calls');
await das.close();
`;

/** Uses what is new since 0.3.0, with the packed client of this version. */
const newProgram = `
import { connect } from '@das-node/client';

const das = await connect({ sandbox: true });
const pool = das.pool(new URL('./squares.mjs', import.meta.url), { env: [] });
console.log(await pool.run('square', 3));
const job = await pool.submit('square', [4, 5]);
const values = [];
for await (const { index, value } of job.settled()) values[index] = value;
console.log(values.join());
await das.close();
`;

/** The npm package becomes a layer for this version, but not for 0.3.0. */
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
