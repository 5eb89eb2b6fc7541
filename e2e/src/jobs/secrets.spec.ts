// @tier ci
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, readdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { api, optionFields } from '@das/contracts';
import { createId } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { createDraft, toSpec } from '../../../apps/dashboard/src/submit/draft.js';
import { runDas, runDasLine, startLine } from '../support/command-line.js';
import { clusterForTests, lines, script, until, writeFiles } from '../support/harness.js';
import { listSteps, readPage } from '../pages/page.js';

const folder = createTestFolder();
const running = clusterForTests({ nodes: 2, sandbox: true, env: { DAS_TLS: 'on' } });
const secret = `sk-${createId()}`;
const reversed = [...secret].reverse().join('');
const run = (line: string) => runDasLine(running, folder, line, { API_KEY: secret });

/** Leaks the value in every way in which scripts do it by accident. Its result proves that it has the value. */
const careless = `import os, sys
key = os.environ["API_KEY"]
def map(item):
    print("key:", key[:9], end="", flush=True)
    print(key[9:], os.environ)
    if item == 1: raise ValueError("x" * 1970 + key)
    return key[::-1]
`;

beforeAll(() =>
  writeFiles(folder, {
    'job.py': careless,
    'format.mjs': 'export const map = () => [new Date(0).getHours(), (1.5).toLocaleString()];\n',
    'select.py': 'import locale\ndef map(item):\n    return locale.setlocale(locale.LC_ALL, "")\n',
    'slow.py':
      'import os, subprocess\ndef map(item):\n    subprocess.run(["sh", "-c", "sleep 999; true", os.environ["API_KEY"]])\n',
    'import.py': 'import os\nraise ValueError(os.environ["API_KEY"])\ndef map(item): pass\n',
  }),
);

/** Searches with Node.js, because the arguments of grep would appear in the process list. */
function listFilesWithSecret(root: string, paths: readonly string[]): string[] {
  return paths.filter((path) => {
    try {
      return readFileSync(join(root, path)).includes(secret.slice(0, 14));
    } catch {
      return false;
    }
  });
}

const listProcessesWithSecret = (): string[] =>
  listFilesWithSecret(
    '/proc',
    readdirSync('/proc').map((pid) => `${pid}/cmdline`),
  );

/** Starts a service that replies after 0.4 s to requests with the key. It searches the process list during the first request. */
async function startService() {
  const arrivals: number[] = [];
  const processes: string[] = [];
  const server = createServer(({ headers }, response) => {
    if (arrivals.push(Date.now()) === 1) processes.push(...listProcessesWithSecret());
    response.statusCode = headers.authorization === `Bearer ${secret}` ? 200 : 401;
    setTimeout(() => response.end('{}'), 400);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return { server, arrivals, processes, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Requests every GET route that needs at most the ID of an ended job. Returns the paths whose response contains the value. */
async function listResponsesWithSecret(job: string): Promise<string[]> {
  const routes = Object.values<{ summary: string; http?: string }>(api).flatMap(
    ({ http = '' }) => /^GET ([^{]+)$/.exec(http.replace('/jobs/{id}', `/jobs/${job}`))?.[1] ?? [],
  );
  expect(routes).toContain(`/v1/jobs/${job}/submission`);
  const found: string[] = [];
  // The stream of the web page never ends.
  for (const path of routes.filter((route) => route !== '/v1/live'))
    if ((await (await running.node(2).raw(path)).text()).includes(secret.slice(0, 14))) found.push(path);
  return found;
}

describe('the value of a variable', () => {
  it('reaches the script only with --env', async () => {
    expect(await run('das run job.py --range 0:1')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('--env'),
    });
    expect(await run('das run job.py --range 0:1 --env API_KEY')).toMatchObject({ code: 0, stdout: `"${reversed}"\n` });
  });

  it('is hidden in logs and failures, and is copied for retries and clones', async () => {
    const node = running.node(1);
    const submit = (text: string, API_KEY: string, key: string) => {
      const upload = {
        code: script(text),
        env: { API_KEY },
        input: { range: [0, 2] as [number, number] },
        retries: 0,
        tolerate: 1,
      };
      return node.call(api.submitJob, {}, { upload, headers: { 'idempotency-key': key } });
    };
    const { id } = await submit(careless, secret, 'one');
    expect((await submit(careless, secret, 'one')).id).toBe(id);
    await expect(submit(careless, 'other', 'one')).rejects.toMatchObject({
      problem: { code: 'IDEMPOTENCY_KEY_REUSED' },
    });
    await running.waitForEnd(id);
    const submission = await node.call(api.getSubmission, { job: id });
    expect(submission.env).toEqual({ API_KEY: null });
    const shown = [];
    for (const words of [
      ['logs', id],
      ['failures', id, '--json'],
      ['retry', id, '--all'],
    ])
      shown.push(await runDas(running, folder, ...words));
    const stdout = shown.map((ended) => ended.stdout).join('');
    expect(stdout).toMatch(/key: \*\*\* [^]*xxx\*\*\*/);
    expect(stdout).toContain(reversed);
    expect(JSON.stringify([shown, submission])).not.toContain(secret.slice(0, 14));
    const draft = createDraft(submission, optionFields, { id, name: '', failed: 0 });
    const clone = await running.runJob({ ...toSpec(draft, optionFields), input: { range: [0, 1] } });
    expect(await node.results(clone.id)).toBe(`"${reversed}"\n`);
  });

  it('is not in the list of running items', async () => {
    const id = (await run('das run slow.py --range 7:8 --env API_KEY --node node-1 --detach')).stdout.trim();
    const stdout = await until('the item has its memory', async () => {
      const { stdout } = await run(`das job ${id}`);
      return /node-1 .*iB\n/.test(stdout) && stdout;
    });
    await running.node(1).call(api.cancelJob, { job: id });
    await until('the item has ended', async () => listProcessesWithSecret().length === 0);
    expect(stdout).toMatch(/ITEM +INPUT +NODE +AGE +MEMORY\n1 +7 +node-1 .*iB\n/);
    expect(stdout).not.toContain(secret);
  });

  it('must be equal for the reuse of results', async () => {
    const job = (KEY: string, reuse?: string) => ({
      code: script('def map(n): return n'),
      input: { range: [0, 1] },
      env: { KEY },
      reuse,
    });
    const { id } = await running.runJob(job('a'));
    expect(await running.runJob(job('a', id))).toMatchObject({ state: 'succeeded' });
    await expect(running.node(1).submit(job('b', id))).rejects.toThrow('differs in the values of --env');
  });

  it('is hidden in a failed import, and in the standard error of commands', async () => {
    let stderr = '';
    for (const line of [
      'das run import.py --range 0:1 --env API_KEY',
      `das run --command 'echo "run $API_KEY" >&2; false' --range 0:1 --retries 1 --env API_KEY`,
      `das exec --env API_KEY -- sh -c 'printf "exec $API_KEY" >&2'`,
    ])
      stderr += (await run(line)).stderr;
    expect(stderr).toMatch(/ValueError: \*\*\*[^]*run \*\*\*[^]*exec \*\*\*/);
    expect(stderr).not.toContain(secret);
  });

  it('reaches a service at the rate of the job, and is in no response and no process list', async () => {
    const count = 50;
    const { server, arrivals, processes, url } = await startService();
    await writeFiles(folder, {
      'rows.csv': `id,url\n${Array.from({ length: count }, (_, n) => `${n},${url}\n`).join('')}`,
    });
    const step = listSteps(readPage('docs/guides/jobs/tables.md')).find(({ files }) => 'enrich.py' in files);
    await writeFiles(folder, step!.files);
    const startedAt = Date.now();
    const line = `${step!.command} --sandbox --network --env API_KEY`;
    const { ended } = startLine(running, folder, line, [], { env: { API_KEY: secret } });
    const { stdout, stderr } = await ended.finally(() => server.close());
    expect(stdout).toBe(lines(count, (n) => ({ id: String(n) })));
    // Load can only delay a request, so it cannot make this check fail.
    expect(arrivals.filter((at, i) => at < startedAt + i * 10)).toEqual([]);
    expect({ processes, responsesWithSecret: await listResponsesWithSecret(/^job (\S+)/m.exec(stderr)![1]!) }).toEqual({
      processes: [],
      responsesWithSecret: [],
    });
  });

  it('is in no process list while its job runs, and in no file of a home', async () => {
    const command = { words: ['sh', '-c', 'echo started; sleep 1000'], once: true };
    const { id } = await running.node(1).submit({ command, env: { API_KEY: secret } });
    await until('the command runs', async () => (await running.node(1).view(id)).command?.startedAt);
    expect(listProcessesWithSecret()).toEqual([]);
    await running.node(1).cancel(id);
    // The node deletes the folder of the cancelled job meanwhile, which `find` reports as an error.
    const files = spawnSync('find', [running.home, folder, '-type', 'f']).stdout;
    expect(files.length).toBeGreaterThan(0);
    expect(listFilesWithSecret('/', files.toString().split('\n'))).toEqual([]);
  });
});

describe('the time zone, the locale and NODE_ENV', () => {
  // No machine has this locale installed, but Node.js knows its language.
  const own = { TZ: 'America/Chicago', LANG: 'sv_AQ.UTF-8', LC_ALL: undefined, NODE_ENV: 'production' };
  const runOwn = (line: string) => runDasLine(running, folder, line, own);

  it('reach a sandbox, and are not masked', async () => {
    expect(JSON.parse((await runOwn('das run format.mjs --range 0:1')).stdout)).toEqual([18, '1,5']);
    const { stdout, stderr } = await runOwn(`das run --env NODE_ENV 'echo $NODE_ENV >&2; echo $TZ' ::: a`);
    expect({ stdout, stderr }).toEqual({
      stdout: 'America/Chicago a\n',
      stderr: expect.stringContaining('production'),
    });
    expect(stderr).not.toContain('--env');
  });

  it.each(['--set retries=0 select.py --range 0:1', "'echo {} | sort' ::: a"])(
    'fail `das run %s` on a node without the locale, until the hint is followed',
    async (words) => {
      expect(await runOwn(`das run ${words}`)).toMatchObject({
        code: 1,
        stderr: expect.stringMatching(/lacks.*locale.*LC_ALL/s),
      });
      expect(await runOwn(`das run --env LC_ALL=C.UTF-8 ${words}`)).toMatchObject({ code: 0 });
    },
  );
});
