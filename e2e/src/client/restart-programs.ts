/* Programs whose cluster stops or restarts while they run. */

const work = `
export const getSize = (bytes) => bytes.length;
export async function greet(ms) {
  await new Promise((resolve) => setTimeout(resolve, ms));
  return process.env.GREETING;
}`;

/** Each round has new code, so the cluster must inspect and store it. The restart therefore hits all steps of a submission. */
const traffic = `
import { randomBytes } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { connect } from '@das-node/client';
const das = await connect();
let isWanted = true;
process.on('SIGUSR2', () => (isWanted = false));
const uses = {
  call: (pool, bytes) => pool.run('getSize', bytes),
  workspace: (pool, bytes) => pool.run('getSize', bytes),
  async job(pool, bytes) {
    const job = await pool.submit('getSize', [bytes]);
    await job.wait();
    for await (const size of job.results()) return size;
  },
};
async function repeat(name) {
  for (let round = 0, isLast = false; !isLast; round++) {
    isLast = !isWanted;
    const file = new URL(\`./\${name}-\${round}.js\`, import.meta.url);
    writeFileSync(file, \`export * from './work.js'; // \${randomBytes(8).toString('hex')}\`);
    const pool = das.pool(file, { env: [], sandbox: name !== 'workspace' });
    const size = await uses[name](pool, randomBytes(200_000)).catch((error) => error);
    console.log(name, size === 200_000 ? 'ok' : \`\${size} \${size.problem?.code}\`);
    await pool.close();
  }
}
await Promise.all(Object.keys(uses).map(repeat));`;

const submitter = `
import { connect } from '@das-node/client';
const pool = (await connect()).pool(new URL('./work.js', import.meta.url), { sandbox: true, env: ['GREETING'] });
const job = await pool.submit('greet', Array(30).fill(500), { concurrency: 1 });
console.log(job.id);
await job.wait();`;

/** A real idle stop takes ten minutes, so this program leaves its marker after `das down`. */
const caller = `
import { execFileSync } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { connect } from '@das-node/client';
const pool = (await connect()).pool(new URL('./work.js', import.meta.url), { env: [] });
await pool.start();
execFileSync('das', ['down']);
const marker = process.env.DAS_HOME + '/stopped-when-idle';
writeFileSync(marker, '');
console.log(await pool.run('getSize', 'abc'), existsSync(marker));`;

/** A server that has submitted a workspace job, whose items wait for the file `gate`. */
const server = `
import { connect } from '@das-node/client';
const job = await (await connect()).submit({ language: 'command', text: 'until test -e gate; do sleep 0.1; done; echo {}' }, ['a', 'b'], { sandbox: false });
console.log(job.id);
setInterval(() => undefined, 1000);`;

export const restartProject = {
  'server.js': server,
  'work.js': work,
  'traffic.js': traffic,
  'submitter.js': submitter,
  'caller.js': caller,
};
