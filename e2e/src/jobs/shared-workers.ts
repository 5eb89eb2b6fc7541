/* Scripts that report which worker has run each item, for the tests of shared workers. */
import { randomBytes, randomUUID } from 'node:crypto';
import { type JobView, api } from '@das/contracts';
import { parseLines, script, waitForEnd } from '../support/harness.js';
import type { Rest } from '../support/rest.js';

/** The result of an item. */
export interface Report {
  /** A random number that the worker has chosen at its start. */
  readonly worker: string;
  readonly value: number;
  readonly job: string;
  readonly trace: string | null;
  readonly object?: string;
}

/*
 * An item is a number or an order. A number is multiplied by `context.factor`, and printed with the job.
 * `keep N` holds N MiB for the lifetime of the worker, `use N` only for the item, and `write N` leaves a temporary file of N MiB.
 */
const javascript = `import das from 'das';
import { randomUUID } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
const worker = randomUUID();
const kept = [];
const { context } = das;
export async function map(item) {
  const [order, mb] = String(item).split(' ');
  if (order === 'throw') throw new Error('thrown by ' + das.job);
  if (order === 'crash') process.kill(process.pid, 'SIGSEGV');
  if (order === 'hang') await sleep(600_000, console.log('hanging'));
  if (order === 'tick') setInterval(() => console.log('tick'), 5);
  if (order === 'leave') writeFileSync(das.job + '.txt', 'x');
  if (order === 'keep') kept.push(Buffer.alloc(mb * 2 ** 20, 1));
  if (order === 'use') await sleep(300, Buffer.alloc(mb * 2 ** 20, 1));
  if (order === 'write') await sleep(1_500, writeFileSync(tmpdir() + '/' + randomUUID(), Buffer.alloc(mb * 2 ** 20, 1)));
  await sleep(das.context.ms ?? 0);
  console.log(das.job, item);
  const object = order === 'put' ? await das.put(Buffer.from('of ' + das.job)) : undefined;
  return { worker, value: (Number(item) || 0) * (context.factor ?? 1), job: das.job, trace: das.traceparent, object };
}`;

const python = `import das, os, signal, tempfile, time, uuid
from das import context
worker, kept = str(uuid.uuid4()), []
def map(item):
    order, _, mb = str(item).partition(' ')
    if order == 'throw': raise ValueError('thrown by ' + das.job)
    if order == 'crash': os.kill(os.getpid(), signal.SIGSEGV)
    if order == 'hang': print('hanging'); time.sleep(600)
    if order == 'leave': open(das.job + '.txt', 'w').close()
    if order == 'keep': kept.append(b'1' * (int(mb) << 20))
    if order == 'use': data = b'1' * (int(mb) << 20); time.sleep(0.3)
    if order == 'write': os.write(tempfile.mkstemp()[0], b'1' * (int(mb) << 20)); time.sleep(1.5)
    time.sleep(das.context.get('ms', 0) / 1000)
    print(das.job, item)
    more = {'object': das.put(b'of ' + das.job.encode())} if order == 'put' else {}
    value = (item if isinstance(item, int) else 0) * context.get('factor', 1)
    return {'worker': worker, 'value': value, 'job': das.job, 'trace': das.traceparent, **more}
`;

export const scripts = {
  javascript: { language: 'javascript', filename: 'job.mjs', text: javascript },
  python: script(python),
};

/** Returns the submission of a job that shares its workers. */
export const toSharingJob = (code: object, items: readonly (number | string)[], options: object = {}): object => ({
  code,
  input: { items },
  shareWorkers: true,
  retries: 0,
  speculativeAttempts: false,
  ...options,
});

/** Returns the headers of a submission that has its own trace, and that can be repeated. */
export const createHeaders = (): Record<string, string> => ({
  'idempotency-key': randomUUID(),
  traceparent: `00-${randomBytes(16).toString('hex')}-${randomBytes(8).toString('hex')}-01`,
});

/** Runs a job. Resolves with its final state, and with its results if it has succeeded. */
export async function runJob(rest: Rest, submission: object): Promise<JobView & { readonly reports: Report[] }> {
  const { id } = await rest.call(api.submitJob, {}, { upload: submission, headers: createHeaders() });
  const view = await waitForEnd(rest, id);
  return { ...view, reports: view.state === 'succeeded' ? parseLines<Report>(await rest.results(view.id)) : [] };
}

export const readLog = async (rest: Rest, job: string): Promise<string> =>
  (await rest.get(`/v1/jobs/${job}/logs`)).text();
