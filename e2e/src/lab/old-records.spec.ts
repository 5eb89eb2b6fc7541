// @tier release
// @needs oldest-release previous-release
// Each earlier release stores ended jobs, tokens, keys and positions. This version then opens its home, and its backup (ADR 19).
import { join } from 'node:path';
import { readState } from '@das/cluster-home';
import type { JobView } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { Project } from '../client/project.js';
import { Gate } from '../support/gate.js';
import { needsCluster, script, until, writeFiles } from '../support/harness.js';
import { Rest } from '../support/rest.js';
import { createHomeRunner } from './home-runner.js';
import { createShopFiles } from './old-shop.js';
import { oldest, previous } from './old-releases.js';

needsCluster();

type Runner = ReturnType<typeof createHomeRunner>;

const code = script(
  'def map(item):\n    print("item", item)\n    assert item != 13, "unlucky"\n    return {"é": item * 2}\n',
);
/** By idempotency key. */
const submissions = {
  succeeded: { code, name: 'first', input: { items: [1, 2, 3] } },
  failed: { code, name: 'second', input: { range: [10, 15] }, retries: 1 },
};

const findUrl = async ({ home }: Runner): Promise<string> => (await readState(home))!.nodes[0]!.rest!;
/** The tests send plain requests, because the typed client belongs to one version. */
const connect = async (runner: Runner, token: string) => new Rest(await findUrl(runner), token);
const readJson = async <T>(rest: Rest, path: string) => (await (await rest.get(path)).json()) as T;

const createToken = async (runner: Runner, ...words: string[]): Promise<string> =>
  (JSON.parse(await runner.run(['--json', 'token', 'create', ...words])) as { token: string }).token;

async function submit(rest: Rest, key: string, submission: object, path = ''): Promise<JobView> {
  const headers = { 'content-type': 'application/json', 'idempotency-key': key };
  const response = await rest.raw(`/v1/jobs${path}?wait=60s`, {
    method: 'POST',
    headers,
    body: JSON.stringify(submission),
  });
  return (await response.json()) as JobView;
}

/** Returns all that a user can read about an ended job. */
async function readJob(rest: Rest, id: string) {
  const readText = async (part: string) => (await rest.raw(`/v1/jobs/${id}/${part}`)).text();
  const { name, state, owner, items, createdAt, finishedAt, failure } = await readJson<JobView>(rest, `/v1/jobs/${id}`);
  const texts = await Promise.all(['results?partial=true', 'failures', 'items'].map(readText));
  return { id, name, state, owner, items, createdAt, finishedAt, failure, texts };
}

/** Creates the homes for one release. `saveAndStop` stops the old cluster, and restores its backup into a second home. */
function createHomes(das: readonly string[]) {
  const folder = createTestFolder();
  const backup = join(folder, 'backup.tar.gz');
  const old = createHomeRunner(folder, () => das);
  const opened = { home: createHomeRunner(folder), backup: createHomeRunner(createTestFolder()) };
  afterAll(() => Promise.all(Object.values(opened).map((runner) => runner.attempt(['down']))));
  async function saveAndStop(): Promise<void> {
    await old.run(['cluster', 'backup', backup]);
    await old.run(['down']);
    await opened.backup.run(['cluster', 'restore', backup]);
  }
  return { old, opened, saveAndStop };
}

describe.each([oldest, previous])('the records of $version', ({ das }) => {
  const { old, opened, saveAndStop } = createHomes(das);
  const tokens = { ada: '', eve: '' };
  const jobs: Awaited<ReturnType<typeof readJob>>[] = [];
  let cursor = '';

  beforeAll(async () => {
    await old.run(['up', '--detach']);
    await old.run(['config', 'set', 'job-retention', '99d']);
    for (const user of ['ada', 'eve'] as const) tokens[user] = await createToken(old, user);
    await old.run(['token', 'revoke', /^(\S+) +eve /m.exec(await old.run(['token', 'list']))![1]!]);
    const rest = await connect(old, tokens.ada);
    for (const [key, submission] of Object.entries(submissions)) {
      cursor = (await readJson<{ cursor: string }>(rest, '/v1/ended-jobs')).cursor;
      jobs.push(await readJob(rest, (await submit(rest, key, submission)).id));
    }
    expect(jobs.map(({ state }) => state)).toEqual(Object.keys(submissions));
    await saveAndStop();
  });

  describe.each(['home', 'backup'] as const)('in its %s', (source) => {
    const runner = opened[source];
    let rest: Rest;
    beforeAll(async () => {
      await runner.run(['up', '--detach']);
      rest = await connect(runner, tokens.ada);
    });
    afterAll(() => runner.run(['down']));

    it('ended jobs keep their status, results, failures and items', async () => {
      expect(jobs[1]!.texts).toEqual(['28', 'unlucky', '14'].map((text) => expect.stringContaining(text)));
      for (const job of jobs) expect(await readJob(rest, job.id)).toMatchObject(job);
    });

    it('a revoked token stays revoked, and a policy keeps its value', async () => {
      expect((await (await connect(runner, tokens.eve)).raw('/v1/jobs')).status).toBe(401);
      expect(await runner.run(['config', 'get', 'job-retention'])).toContain('99d');
    });

    it('an idempotency key returns its job', async () => {
      for (const [at, [key, submission]] of Object.entries(submissions).entries())
        expect(await submit(rest, key, submission)).toMatchObject({ id: jobs[at]!.id });
    });

    // A restore expires all cursors, because their jobs may have been lost.
    it('the stream of ended jobs continues', async () => {
      const after = source === 'home' ? cursor : 'oldest';
      const ended = await readJson<{ jobs: JobView[] }>(rest, `/v1/ended-jobs?after=${after}`);
      expect(ended.jobs.map(({ id }) => id)).toEqual(jobs.slice(source === 'home' ? 1 : 0).map(({ id }) => id));
    });

    it('a failed job can be retried with corrected code', async () => {
      const corrected = script('def map(item):\n    return "again"\n');
      const { id } = await submit(rest, 'retry', { code: corrected }, `/${jobs[1]!.id}/retry`);
      expect(await rest.results(id)).toBe('{"é":20}\n{"é":22}\n{"é":24}\n"again"\n{"é":28}\n');
    });
  });
});

describe(`a NestJS application of ${previous.version}`, () => {
  const { old, opened, saveAndStop } = createHomes(previous.das);
  const project = new Project(createTestFolder());
  const gate = new Gate();
  const ids = { handled: '', unhandled: '', unfinished: '' };
  let token = '';
  const run = async (runner: Runner, ...words: string[]): Promise<string> => {
    const env = { DAS_URL: await findUrl(runner), DAS_TOKEN: token, SIGNATURE: 'the shop' };
    return (await project.run([process.execPath, ...words], env)).trim();
  };

  beforeAll(async () => {
    await project.install(previous.folder);
    await writeFiles(project.folder, createShopFiles(gate));
    const linkNest = () => project.link('@nestjs/core', '@nestjs/common', 'reflect-metadata', 'rxjs');
    linkNest();
    await old.run(['up', '--detach']);
    token = await createToken(old, 'shop', '--scope', 'admin');
    await run(old, 'handle.mjs', '0');
    ids.handled = await run(old, 'submit.mjs', 'handled');
    expect(await run(old, 'handle.mjs', '1')).toBe(`${ids.handled} handled from the shop`);
    ids.unhandled = await run(old, 'submit.mjs', 'unhandled');
    const rest = await connect(old, token);
    await until('the job has ended', async () => (await readJob(rest, ids.unhandled)).finishedAt);
    ids.unfinished = await run(old, 'submit.mjs', 'unfinished');
    await saveAndStop();
    gate.open();
    await project.addClient();
    linkNest();
  }, 300_000);

  it.each(['home', 'backup'] as const)('keeps its keys, secrets and position in its %s', async (source) => {
    const runner = opened[source];
    await runner.run(['up', '--detach']);

    for (const [key, id] of Object.entries(ids)) expect(await run(runner, 'submit.mjs', key)).toBe(id);
    expect((await run(runner, 'handle.mjs', '2')).split('\n')).toEqual([
      `${ids.unhandled} unhandled from the shop`,
      `${ids.unfinished} unfinished from the shop`,
    ]);
    await runner.run(['down']);
  });
});
