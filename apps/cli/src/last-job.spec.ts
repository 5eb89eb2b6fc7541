import { StubCluster, view } from './testing/stub-cluster.js';

const stub = StubCluster.forTests();

/** Lets the node list these jobs, newest first. Only `j-1` answers further requests. */
function setJobs(...all: { readonly id: string; readonly folder?: string; readonly command?: object }[]): void {
  stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs']!;
  stub.routes['GET /v1/jobs/last'] = (_, response) => response.end(JSON.stringify(view('cancelled', all[0])));
  stub.routes['GET /v1/jobs?*'] = (request, response) => {
    const query = new URL(request.url!, stub.url).searchParams;
    const jobs = all
      .filter(({ folder }) => !query.has('folder') || query.get('folder') === folder)
      .filter(({ command }) => query.get('once') !== '0' || command === undefined);
    response.end(JSON.stringify({ jobs: jobs.slice(0, 1).map((job) => view('cancelled', job)) }));
  };
}

const listAskedJobs = (): string[] => [
  ...new Set(stub.requests.flatMap((path) => /^\/v1\/jobs\/([\w-]+)/.exec(path ?? '')?.[1] ?? [])),
];

describe('last', () => {
  it.each([
    ...['results', 'files', 'logs', 'failures', 'cancel', 'retry', 'job'].map((command) => `${command} last`),
    ...['events', 'pause', 'resume', 'delete'].map((command) => `job ${command} last`),
    'job set last priority=1',
  ])('is the newest job of the current folder in das %s', async (line) => {
    setJobs({ id: 'j-2', folder: '/other' }, { id: 'j-1', folder: stub.cwd });
    await stub.das(line.split(' '));
    expect(listAskedJobs()).toEqual(['j-1']);
  });

  it('is the newest of all jobs if the folder has none', async () => {
    setJobs({ id: 'j-1', folder: '/other' });
    expect(await stub.das(['results', 'last'])).toMatchObject({ code: 0, out: '1\n2\n3\n' });
  });

  it.each(['run job.py --range 0:3', 'exec -- true', 'retry j-1'])('can find the job of das %s', async (line) => {
    setJobs();
    await stub.das(line.split(' '));
    expect(stub.uploads).toEqual([expect.stringContaining(`"folder":${JSON.stringify(stub.cwd)},"sources"`)]);
  });
});

describe('das retry last', () => {
  it('skips the commands of das exec', async () => {
    setJobs({ id: 'j-2', folder: stub.cwd, command: {} }, { id: 'j-1', folder: stub.cwd });
    expect(await stub.das(['retry', 'last'])).toMatchObject({ code: 0, out: '1\n2\n3\n' });
  });

  it.each([
    ['of another folder', { folder: '/other' }, 'belongs to /other'],
    ['without a folder', {}, 'has no folder'],
  ])('refuses a job %s, and names it', async (_, more, place) => {
    setJobs({ id: 'j-1', ...more });
    const { code, err } = await stub.das(['retry', 'last']);
    expect({ code, uploads: stub.uploads }).toEqual({ code: 2, uploads: [] });
    expect(err).toMatch(new RegExp(`j-1 \\(job.py\\), ${place}\n.*das retry j-1\n`));
  });

  it('reports an error if there is no job', async () => {
    setJobs();
    expect(await stub.das(['retry', 'last'])).toMatchObject({
      code: 2,
      err: expect.stringContaining('there is no job to retry'),
    });
  });
});
