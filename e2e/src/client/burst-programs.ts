/* The programs of bursts.spec.ts. Each prints one line of JSON at its end. */

const work = `
export const mail = async ([url, n]) => Number(await (await fetch(url + n)).text());
export const load = async (url) => (await fetch(url)).status;
export function connect() {
  const errors = ['::1', '127.0.0.1'].map((address) => new Error('connect ECONNREFUSED ' + address + ':9'));
  throw Object.assign(new AggregateError(errors), { code: 'ECONNREFUSED' });
}
export function leak() {
  throw new Error('outer', { cause: Object.assign(new Error('key ' + process.env.KEY), { code: process.env.KEY }) });
}`;

const head = `
import { once } from 'node:events';
import { createServer } from 'node:http';
import { connect } from '@das-node/client';
process.env.KEY = 'hunter2-hunter2';
const das = await connect();
const pool = das.pool(new URL('./work.js', import.meta.url), { sandbox: true, network: true, env: ['KEY'] });
const listen = async (server) => (await once(server.listen(0, '127.0.0.1'), 'listening'), 'http://127.0.0.1:' + server.address().port + '/');`;

/** Submits many jobs of one item at once. A server counts the effects. */
const burst = `${head}
const mails = [];
const server = createServer(({ url }, response) => response.end(String(mails.push(Number(url.slice(1))) && url.slice(1))));
const url = await listen(server);
const numbers = Array.from({ length: Number(process.argv[2]) }, (_, n) => n);
const jobs = await Promise.all(numbers.map((n) => pool.submit('mail', [[url, n]])));
const results = [];
for (const job of jobs) results.push(...(await Array.fromAsync(job.results())));
server.close().closeAllConnections();
console.log(JSON.stringify({ results, mails: mails.sort((a, b) => a - b) }));`;

const errors = `${head}
const server = createServer();
const closed = await listen(server);
await once(server.close(), 'close');
const describe = ({ name, message, code, stack, cause }) => ({ name, message, code, stack, cause: cause && describe(cause) });
async function fail(name) {
  const job = await pool.submit(name, [closed], { retries: 0, tolerate: 1 });
  const [{ reason }] = await Array.fromAsync(das.job(job.id).settled());
  return [reason, await Array.fromAsync(job.results()).catch((error) => error)].map(describe);
}
console.log(JSON.stringify({ load: await fail('load'), connect: await fail('connect'), leak: await fail('leak') }));`;

export const burstProject = { 'work.js': work, 'burst.js': burst, 'errors.js': errors };
