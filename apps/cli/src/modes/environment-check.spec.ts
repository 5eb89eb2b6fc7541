// @tier ci
import { readFileSync, readdirSync, lstatSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { toWorkspaceId } from '@das/local-workspaces';
import { StubCluster, view } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();
/** The state in which the next job ends. */
let state: 'cancelled' | 'succeeded';

/** The n-th job has the ID `j-n`. */
beforeEach(() => {
  state = 'cancelled';
  stub.routes['GET /v1/job-defaults'] = (_, response) =>
    response.end(JSON.stringify({ sandbox: false, user: 'ann', cluster: 'stub' }));
  stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs'] = (request, response) =>
    void text(request).then((body) => {
      const id = `j-${stub.uploads.push(body)}`;
      const workspace = toWorkspaceId(request.headers['das-workspace-key'] as string);
      const ended = JSON.stringify(view(state, { id, workspace }));
      for (const [route, serve] of Object.entries(stub.routes)) stub.routes[route.replace('j-1/', `${id}/`)] = serve;
      stub.routes[`GET /v1/jobs/${id}`] = (_, reply) => reply.end(ended);
      response.writeHead(202).end(ended);
    });
});

/** Returns the messages, and the submission if there was one. */
async function das(variables: Record<string, string>, ...words: string[]) {
  const before = stub.uploads.length;
  const { err } = await stub.das(words, { DAS_URL: stub.url, HOME: stub.cwd, ...variables });
  return { err, sent: stub.uploads[before] };
}

const run = ['run', '--command', 'cp {} {}$EXT', '--range', '0:3'];
const resume = [...run, '--resume'];
const logged = [...resume, '--joblog', 'log'];
const toBeRefused = (words: string) => ({ err: expect.stringContaining(words), sent: undefined });
const toStart = (words = '') => ({ err: expect.stringContaining(words), sent: expect.any(String) });

it.each([[['retry', 'j-1']], [resume]])('%j refuses a job whose local record is older than 0.3.0', async (next) => {
  await das({ EXT: '.up' }, ...run);
  const ended = join(stub.cwd, '.local/state/das/workspaces/ended');
  for (const name of readdirSync(ended).filter((one) => !one.includes('.')))
    writeFileSync(join(ended, name), readFileSync(join(ended, name), 'utf8').replace('"plainData"', '"unknown"'));

  expect(await das({ EXT: '.up' }, ...next, '--yes')).toEqual(toBeRefused('hint: finish the job with DAS Node 0.3.0'));
  expect(await das({ EXT: '.up' }, ...run)).toEqual(toStart());
});

describe('a lost variable', () => {
  it.each([
    ['a retry', run, ['retry', 'j-1']],
    ['a retry of all items', run, ['retry', 'j-1', '--all']],
    ['--resume', run, resume],
    ['--resume with a job log', logged, logged],
  ])('stops %s in spite of --yes', async (_, first, next) => {
    await das({ EXT: '.up' }, ...first);
    expect(await das({}, ...next, '--yes')).toEqual(toBeRefused('EXT=… das r'));
    expect(await das({ EXT: '.up' }, ...next)).toEqual(toStart());
  });

  it('stops --resume after a complete job, until the person runs the command without it', async () => {
    state = 'succeeded';
    await das({ EXT: '.up' }, ...resume);
    expect(await das({}, ...resume)).toEqual(toBeRefused('since job j-1, EXT is no longer set'));
    await das({}, ...run);
    expect(await das({}, ...resume)).toEqual(toStart());
  });

  it('is a question with a job log if the items are commands', async () => {
    const words = ['run', '--resume', '--joblog', 'log', ':::', 'cp a a$EXT'];
    await das({ EXT: '.up' }, ...words);
    expect(await das({}, ...words)).toEqual(toBeRefused('EXT is no longer set'));
  });

  it('is neither stored nor printed', async () => {
    await das({ EXT: 'open sesame' }, ...run);
    const { err } = await das({ OTHER: 'sesame too' }, 'retry', 'j-1');
    const paths = readdirSync(stub.cwd, { recursive: true }).map((name) => join(stub.cwd, String(name)));
    const stored = paths.filter((path) => lstatSync(path).isFile()).map((path) => readFileSync(path, 'utf8'));
    expect([err, ...stored, ...stub.uploads].join()).not.toContain('sesame');
  });
});

describe('a changed variable', () => {
  it('needs --yes once in a chain of retries', async () => {
    await das({ LR: '1' }, ...run);
    expect(await das({ LR: '2' }, 'retry', 'j-1')).toEqual(toBeRefused('LR has changed'));
    expect(await das({ LR: '2' }, 'retry', 'j-1', '--yes')).toEqual(toStart('note: since job j-1, LR has changed'));
    expect(await das({ LR: '2' }, 'retry', 'j-2')).toEqual(toStart());
  });

  it('stops --resume, and marks an older job for the cluster', async () => {
    await das({ LR: '1' }, ...run);
    expect(await das({ LR: '2' }, ...resume)).toEqual(toBeRefused('LR has changed'));
    await das({ LR: '2' }, ...run);
    const { sent } = await das({ LR: '2' }, ...resume);
    expect(sent).toContain('[{"job":"j-2"},{"job":"j-1","difference":"LR has changed"}]');
  });

  it('is only a note with a job log', async () => {
    await das({ EXT: '1' }, ...logged);
    expect(await das({ EXT: '2' }, ...logged)).toEqual(toStart('note: since job j-1, EXT has changed'));
  });

  it.each([
    ['EXT', toStart],
    ['TMPDIR', toBeRefused],
  ])('begins another series without a question only if the person has chosen it: %s', async (name, toOutcome) => {
    const words = resume.map((word) => word.replace('EXT', name));
    await das({ [name]: '1' }, ...words);
    expect(await das({ [name]: '2' }, ...words)).toEqual(toOutcome('its finished items run again'));
  });
});

it('a retry with another command joins the series of that command', async () => {
  await das({}, 'run', '--command', 'old {}', '--range', '0:3');
  await das({}, 'retry', 'j-1', '--command', run[2]!);
  expect((await das({}, ...resume)).sent).toContain('"jobs":[{"job":"j-2"}]');
});
