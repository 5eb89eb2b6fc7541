/* Scripts whose item names what they do. `wait` ends when a later item `open` has run in the same worker. */

const javascript = `
import { writeSync, readFileSync } from 'node:fs';
import das from 'das';
const gate = Promise.withResolvers();
const actions = {
  wait: () => gate.promise,
  open: () => gate.resolve(),
  hang: () => new Promise(() => {}),
  linger: () => void gate.promise.then(() => console.log('late')),
  fail: () => { throw new Error('broken'); },
  crash: () => process.kill(process.pid, 'SIGKILL'),
  block: () => { for (;;); },
  raw: () => writeSync(1, 'unowned\\n'),
  store: () => das.lock('name', async () => console.log(readFileSync(await das.object(await das.put(Buffer.from(das.job))), 'utf8'))),
  uncaught: () => new Promise(() => setImmediate(() => { throw new Error('late'); })),
};
const worker = Math.random();
export async function map(action) {
  console.log('begin', das.job);
  await actions[action]?.();
  console.log('end', das.job);
  return { worker, job: das.job, context: das.context, attempt: das.attempt, isRepeat: das.isRepeat, trace: das.traceparent };
}`;

const createPython = (isAsync: boolean): string => `
import asyncio, os, threading, das
gate = ${isAsync ? 'asyncio' : 'threading'}.Event()
worker = os.urandom(8).hex()
lingering = []
async def linger():
    await gate.wait()
    print('late')
def store():
    print(open(das.object(das.put(das.job.encode()))).read())
${isAsync ? 'async ' : ''}def map(action):
    print('begin', das.job)
    if action == 'wait': ${isAsync ? 'await ' : ''}gate.wait()
    if action == 'open': gate.set()
    ${isAsync ? "if action == 'open': await asyncio.gather(*lingering)" : ''}
    if action == 'linger': lingering.append(asyncio.create_task(linger()))
    if action == 'hang': ${isAsync ? 'await ' : ''}type(gate)().wait()
    if action == 'fail': raise ValueError('broken')
    if action == 'crash': os.kill(os.getpid(), 9)
    if action == 'raw': os.write(1, b'unowned\\n')
    while action == 'block': pass
    if action == 'store':
        ${isAsync ? 'store()' : "with das.lock('name'): store()"}
    print('end', das.job)
    return dict(worker=worker, job=das.job, context=das.context, attempt=das.attempt, isRepeat=das.is_repeat, trace=das.traceparent)
`;

export const placeScripts = {
  javascript: { language: 'javascript', filename: 'job.mjs', text: javascript },
  threads: { language: 'python', filename: 'job.py', text: createPython(false) },
  coroutines: { language: 'python', filename: 'job.py', text: createPython(true) },
} as const;

/** Scripts that keep the context in a variable of their module. Each item returns it after the other items could start. */
export const boundScripts = {
  'a named import': {
    language: 'javascript',
    filename: 'job.mjs',
    text: "import { context } from 'das';\nexport const map = () => new Promise(setImmediate).then(() => context);",
  },
  'a destructured require': {
    language: 'javascript',
    filename: 'job.cjs',
    text: "const { context } = require('das');\nexports.map = () => new Promise(setImmediate).then(() => context);",
  },
  'an import in Python': {
    language: 'python',
    filename: 'job.py',
    text: 'import asyncio\nfrom das import context\nasync def map(item):\n    await asyncio.sleep(0)\n    return context\n',
  },
} as const;
