// @tier ci
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { toDurationMs } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { until } from '@das/testing';
import { ManifestFolder, toWorkspaceId } from '@das/local-workspaces';
import { StubCluster, view } from '../../testing/stub-cluster.js';
import { takeServiceLock } from './served-job.js';

const stub = StubCluster.forTests();
let key: string;
let cluster: string;
const getEnv = () => ({ DAS_URL: stub.url, HOME: stub.cwd, PATH: process.env['PATH']! });
const das = (...words: string[]) => stub.das(words, getEnv());
const submit = () => das('run', 'job.py', '--range', '0:3', '--detach');
const serve = () => das('serve-files', 'j-1', toWorkspaceId(key));
const pollRoute = 'POST /v1/jobs/j-1/workspace';

/** Replaces `das` with a program that records its arguments. Returns the function that reads them. */
async function recordStarts(): Promise<() => Promise<string>> {
  stub.program = join(stub.cwd, 'das.cjs');
  const record = `require('fs').writeFileSync('started', process.argv.slice(2).join(' '))`;
  await writeFile(stub.program, `${record}; console.log('ready')`);
  return () => readFile(join(stub.cwd, 'started'), 'utf8');
}

function refusePolls(status: number, code: string): void {
  const problem = { type: 't', title: 't', status, detail: `refused with ${code}`, code };
  stub.routes[pollRoute] = (_, response) => response.writeHead(status).end(JSON.stringify(problem));
}

beforeEach(async () => {
  cluster = 'stub';
  const getView = () => JSON.stringify(view('running', { workspace: toWorkspaceId(key) }));
  stub.routes['GET /v1/job-defaults'] = (_, response) =>
    response.end(JSON.stringify({ sandbox: false, user: 'ann', cluster }));
  stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(getView());
  stub.routes['GET /v1/jobs/j-1/results?*'] = (_, response) => response.end('');
  stub.routes['POST /v1/jobs'] = (request, response) =>
    void text(request).then(() => {
      key = request.headers['das-workspace-key'] as string;
      response.writeHead(202).end(getView());
    });
  await das('login', '--trust');
});

afterEach(() => jest.restoreAllMocks());

describe('the file service in the background', () => {
  it('starts after --detach, without the key in its arguments', async () => {
    const readStart = await recordStarts();
    expect(await submit()).toMatchObject({ code: 0 });
    expect(await readStart()).toBe(`serve-files j-1 ${toWorkspaceId(key)}`);
  });

  it('is started again by das job resume, and not by das results', async () => {
    await submit();
    const readStart = await recordStarts();
    await das('results', 'j-1', '--partial');
    await expect(readStart()).rejects.toThrow('ENOENT');
    await das('job', 'resume', 'j-1');
    expect(await readStart()).toContain('serve-files j-1');
  });

  it('is not started while one runs, or for another cluster', async () => {
    await submit();
    // This program cannot be started, so each try causes a note.
    stub.program = '\0';
    const tries = async () => (await das('job', 'resume', 'j-1')).err.includes('did not start');
    const unlock = await takeServiceLock(key);
    const whileLocked = await tries();
    unlock?.();
    const whenFree = await tries();
    cluster = 'other';
    expect(whileLocked).toBe(false);
    expect(whenFree).toBe(true);
    expect(await tries()).toBe(false);
  });

  it.each([
    [409, 'JOB_ENDED'],
    [403, 'SCOPE_MISSING'],
  ])('ends with its job, and erases its variables: %d %s', async (status, code) => {
    await submit();
    refusePolls(status, code);
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('succeeded')));
    expect(await serve()).toMatchObject({ code: 0, err: '' });
    expect(await new ManifestFolder(getEnv()).list('open')).toEqual([]);
  });

  it('stays the client of its job after another refusal, until a signal', async () => {
    await submit();
    refusePolls(403, 'WORKSPACE_KEY_MISSING');
    const signs = new ManifestFolder(getEnv()).getClientLivenessFiles(toWorkspaceId(key));
    const serving = serve();
    const hasAskedSince = (at: number) => at >= 0 && stub.requests.includes('/v1/jobs/j-1', at);
    await until(() => hasAskedSince(stub.requests.indexOf('/v1/jobs/j-1/workspace')));
    const before = await signs.isListening();
    stub.interrupt?.('SIGTERM');
    expect(before).toBe(true);
    expect((await serving).code).toBe(0);
    expect(await signs.isListening()).toBe(false);
  });

  it('ends when its manifest is deleted', async () => {
    await submit();
    stub.routes[pollRoute] = () => void new ManifestFolder(getEnv()).remove(toWorkspaceId(key));
    expect(await serve()).toMatchObject({ code: 0 });
  });

  it('stops one day after the last response of its cluster, and keeps the manifest for das job resume', async () => {
    await submit();
    let hours = 0;
    jest.spyOn(SystemClock.prototype, 'monotonic').mockImplementation(() => toDurationMs(hours * 3_600_000));
    stub.routes[pollRoute] = (_, response) => {
      hours += 13;
      if (hours === 13) response.end('{"offers":[]}');
      else response.writeHead(502).end();
    };
    expect(await serve()).toMatchObject({ code: 0 });
    expect(hours).toBeGreaterThan(13 + 24);
    expect(await new ManifestFolder(getEnv()).list('open')).toHaveLength(1);
  });

  it('serves no other job with the manifest', async () => {
    await submit();
    expect((await das('serve-files', 'j-2', toWorkspaceId(key))).out).toContain('was not submitted from this machine');
  });
});
