/* Code whose items each send one request to the counter, follow its order, and return twice their number. */
import { type JobView, api } from '@das/contracts';
import { parseLines, script } from '../../support/harness.js';
import type { Rest } from '../../support/rest.js';
import type { Effects } from './counter.js';

export const javascriptEffect = `async function effect(url, item, isRepeat) {
  const [end, seconds] = (await (await fetch(url + '/' + item + '/' + Number(isRepeat))).text()).split(' ');
  await new Promise((resolve) => setTimeout(resolve, end === 'hang' ? 1e9 : seconds * 1000));
  if (end === 'throw') throw new Error('ordered');
  if (end === 'crash') process.kill(process.pid, 'SIGKILL');
  while (end === 'spin');
  return item * 2;
}`;

export const pythonEffect = `import os, signal, time
from urllib.request import ProxyHandler, build_opener
def effect(url, item, is_repeat):
    end, seconds = build_opener(ProxyHandler({})).open('%s/%d/%d' % (url, item, is_repeat)).read().decode().split()
    time.sleep(1e6 if end in ('hang', 'spin') else float(seconds))
    if end == 'throw': raise ValueError('ordered')
    if end == 'crash': os.kill(os.getpid(), signal.SIGKILL)
    return item * 2`;

/** Needs the variables `url` and `item`. It uses only bash, whose parent is the worker. */
export const shellEffect = `rest=\${url#http://127.0.0.1:}; exec 5<>/dev/tcp/127.0.0.1/\${rest%/*}
printf 'GET /%s/%s/%s HTTP/1.0\\r\\n\\r\\n' "\${rest#*/}" "$item" "\${DAS_IS_REPEAT:-0}" >&5
while read -r one two <&5; do end=$one seconds=$two; done
case $end in hang|spin) seconds=1000000;; esac
sleep "$seconds"
case $end in throw) exit 1;; crash) kill -9 $PPID; exit 1;; esac
echo $((item * 2))`;

const toPython = (map: string) => script(`import das\n${pythonEffect}\n${map}\n`);
const callInPython = "effect(das.context['url'], item, getattr(das, 'is_repeat', False))";
const toScriptJob = (code: object) => (url: string) => ({ code, context: { url } });

/** The fields of a submission for each kind of worker. */
export const programs = {
  javascript: toScriptJob({
    language: 'javascript',
    filename: 'job.mjs',
    text: `import das from 'das';\n${javascriptEffect}\nexport const map = (item) => effect(das.context.url, item, das.isRepeat === true);`,
  }),
  python: toScriptJob(toPython(`def map(item): return ${callInPython}`)),
  coroutine: toScriptJob(
    toPython(`import asyncio\nasync def map(item): return await asyncio.to_thread(lambda: ${callInPython})`),
  ),
  command: (url: string) => ({
    code: { language: 'command', text: `url=${url} item={}\n${shellEffect}` },
    command: { perItem: true, results: 'json' },
  }),
};
export type ProgramName = keyof typeof programs;

/** Returns a submission in which all items run, even if some fail. */
export const toEffectJob = (program: ProgramName, { url }: Effects, items: number, options: object = {}): object => ({
  ...programs[program](url),
  input: { range: [0, items] },
  network: true,
  tolerate: '100%',
  retries: 0,
  ...options,
});

/** Returns the failed items of a job that has succeeded. Checks that each other item has its own result. */
export async function listFailed(rest: Rest, { id, state, items }: JobView): Promise<number[]> {
  expect(state).toBe('succeeded');
  const results = parseLines<number | object>(await rest.results(id));
  expect(results).toEqual(
    Array.from({ length: items.total }, (_, item) =>
      typeof results[item] === 'number' ? item * 2 : { $error: expect.objectContaining({ item }) },
    ),
  );
  return results.flatMap((result, item) => (typeof result === 'number' ? [] : item));
}

/** Returns the items that the cluster reports as repeated. */
export async function listReported(rest: Rest, job: string): Promise<number[]> {
  const text = await rest.text(api.listRepeats, { job });
  return text === '' ? [] : parseLines<{ item: number }>(text).map(({ item }) => item);
}
