import type { HttpInit } from '@das/api-client';
import { FakeClock } from '@das/testing';
import { Controller, Injectable, Scope, type Type } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { Connection } from '../connection.js';
import { Das } from '../das.js';
import type { EndedJobView } from '../ended-jobs.js';
import { DasModule, OnJobEnded, type OnJobEndedOptions } from '../nest.js';
import { JobEndedListener } from './job-ended-listener.js';

interface GroupRequest {
  readonly token: string;
  readonly filter: string | null;
  readonly begin: string;
  readonly cursor?: string;
  readonly release?: boolean;
}

const refuse = (status: number, code: string) =>
  Response.json({ type: '', title: '', status, code, detail: code }, { status });

/** A cluster of two nodes with at most one group. The cursor behind the job `j-N` is `c-N`. */
class FakeCluster extends Connection {
  /** The names of the ended jobs. A deleted job has none. */
  names: (string | undefined)[] = [];
  deletedNo = 0;
  group: { no: number; filter: string | null; holder?: string | undefined } | undefined;
  hasGroups = true;
  commits = 0;
  /** Called before a request that waits is handled. */
  onWait: (node: string) => void = () => undefined;

  constructor(override readonly clock = new FakeClock()) {
    super(['http://a', 'http://b'], { discover: false }, clock);
  }

  override async request(url: string, { signal, body }: HttpInit): Promise<Response> {
    const { host, pathname, searchParams: query } = new URL(url);
    if (body !== undefined) return this.#serveGroup(pathname, JSON.parse(body as string) as GroupRequest, signal);
    const after = query.get('after')!;
    const from = after === 'now' ? this.names.length : Number(after === 'oldest' ? 0 : after.slice(2));
    if (query.get('limit') === '0') return Response.json({ jobs: [], cursor: `c-${from}` });
    this.onWait(host);
    await until(() => this.names.length > from || signal?.aborted === true);
    signal?.throwIfAborted();
    if (from < this.deletedNo) return refuse(410, 'CURSOR_EXPIRED');
    const jobs = this.names.map((name, n) => {
      const id = `j-${n + 1}`;
      return { id, cursor: `c-${n + 1}`, view: name && { id, name } };
    });
    return Response.json({ jobs: jobs.slice(from), cursor: `c-${jobs.length}` });
  }

  async #serveGroup(path: string, request: GroupRequest, signal: HttpInit['signal']): Promise<Response> {
    const { group } = this;
    if (!this.hasGroups || (group === undefined && path.endsWith('/lease'))) return refuse(404, 'NOT_FOUND');
    if (path.endsWith('/commit')) {
      if (group?.holder !== request.token) return refuse(409, 'LOCK_LOST');
      this.commits++;
      if (request.cursor) group.no = Number(request.cursor.slice(2));
      if (request.release) group.holder = undefined;
      return Response.json({});
    }
    if (group === undefined || !path.endsWith('/lease')) {
      this.group ??= { no: request.begin === 'now' ? this.names.length : 0, filter: request.filter };
      return Response.json({ isNew: group === undefined, filter: this.group.filter });
    }
    if (group.holder !== undefined) {
      await until(() => group.holder === undefined || signal?.aborted === true);
      return Response.json({});
    }
    const no = Math.max(group.no, this.deletedNo);
    const lease = { cursor: `c-${no}`, missed: no - group.no, filter: group.filter };
    Object.assign(group, { holder: request.token, filter: request.filter });
    return Response.json({ lease });
  }
}

async function until(isMet: () => boolean): Promise<void> {
  while (!isMet()) await new Promise((resolve) => setImmediate(resolve));
}

let cluster: FakeCluster;
let handled: string[];
let logged: string[];
let onJob: (job: EndedJobView) => unknown;
beforeEach(() => {
  cluster = new FakeCluster();
  handled = [];
  logged = [];
  onJob = () => undefined;
});

/** The declarations omit the constructor. */
const createClient = (): Das => Reflect.construct<Connection[], Das>(Das, [cluster]);
const record = (level: string) => (message: string) => void logged.push(`${level} ${message}`);
const log = { error: record('error'), warn: record('warn'), log: () => undefined };

function defineMailer(options: OnJobEndedOptions = { group: 'mail', name: 'import' }): Type {
  @Injectable()
  class Mailer {
    @OnJobEnded(options)
    async send(job: EndedJobView): Promise<void> {
      handled.push(job.id);
      await onJob(job);
    }
  }
  return Mailer;
}

async function start(metadata: Parameters<typeof Test.createTestingModule>[0] = { providers: [defineMailer()] }) {
  const builder = Test.createTestingModule({ imports: [DasModule.forRoot()], ...metadata }).setLogger(log);
  // The cluster outlives the application.
  const das = Object.assign(createClient(), { close: async () => undefined });
  return (await builder.overrideProvider(Das).useValue(das).compile()).init();
}

/** Ends two jobs, and returns the function that lets the handler of the first one finish. */
async function startSlowHandler(): Promise<() => void> {
  let finish = (): void => undefined;
  onJob = ({ id }) => id === 'j-1' && new Promise<void>((resolve) => (finish = resolve));
  cluster.names = ['import', 'import'];
  await until(() => handled.length === 1);
  return finish;
}

describe('das.endedJobs', () => {
  it('keeps the moment `now` if its node fails, and repeats the job that a loop has not finished', async () => {
    cluster.names = ['a'];
    cluster.onWait = (node) => {
      cluster.names = ['a', 'b', 'c'];
      if (node === 'a') throw new TypeError('fetch failed');
    };
    const jobs = createClient().endedJobs({ cursor: 'now' });
    for await (const { id } of jobs) if (handled.push(id) === 2) break;
    for await (const { id } of jobs) if (handled.push(id) === 3) break;
    expect(handled).toEqual(['j-2', 'j-3', 'j-3']);
  });

  it('ends when the client is closed', async () => {
    const das = createClient();
    cluster.onWait = () => void das.close();
    await expect(das.endedJobs()[Symbol.asyncIterator]().next()).rejects.toThrow('the client is closed');
  });
});

describe('@OnJobEnded', () => {
  it('renews its lease while the last handler finishes, and then hands the group over', async () => {
    const first = await start();
    const finish = await startSlowHandler();
    const second = await start();
    const closing = first.close();
    const { commits } = cluster;
    cluster.clock.advance(5_000);
    await until(() => cluster.commits > commits);
    expect({ no: cluster.group?.no, handled }).toEqual({ no: 0, handled: ['j-1'] });
    finish();
    await closing;
    await until(() => cluster.group?.no === 2);
    await second.close();
    expect({ handled, logged }).toEqual({ handled: ['j-1', 'j-2'], logged: [] });
  });

  it('starts no further handler after it has lost the lease', async () => {
    const app = await start();
    const finish = await startSlowHandler();
    cluster.group!.holder = 'another';
    finish();
    await until(() => logged.length > 0);
    expect(logged).toEqual([expect.stringMatching(/^error Mailer.send \(group mail\) has lost its lease/)]);
    Object.assign(cluster.group!, { holder: undefined, no: 2 });
    cluster.names.push('import');
    await until(() => cluster.group?.no === 3);
    await app.close();
    expect(handled).toEqual(['j-1', 'j-3']);
  });

  it('passes jobs with other names with one write, and reports a deleted job', async () => {
    const app = await start();
    cluster.names = [...Array<string>(3_000).fill('other'), undefined];
    await until(() => logged.length > 0);
    cluster.clock.advance(5_000);
    await until(() => cluster.group?.no === 3_001);
    expect({ commits: cluster.commits, handled }).toEqual({ commits: 1, handled: [] });
    expect(logged).toEqual([expect.stringContaining('skips job j-3001, which was deleted')]);
    await app.close();
  });

  it('reports a changed filter and an expired position, and continues at the oldest job', async () => {
    Object.assign(cluster, { group: { no: 0, filter: null }, names: ['import', 'import'], deletedNo: 1 });
    const app = await start();
    await until(() => cluster.group?.no === 2);
    await app.close();
    expect(handled).toEqual(['j-2']);
    expect(logged).toEqual([
      expect.stringMatching(/^warn .* wants the jobs with the name "import", but its group has handled all jobs/),
      expect.stringMatching(/^error .* its position has expired. The cluster has deleted 1 of/),
      expect.stringMatching(/^warn .* now handles the jobs with the name "import" instead of all jobs/),
    ]);
  });

  it('creates its group again at the oldest job if a restore has removed it', async () => {
    cluster.names = ['import'];
    const app = await start();
    await new Promise((resolve) => (cluster.onWait = resolve));
    cluster.group = undefined;
    cluster.clock.advance(5_000);
    await until(() => handled.length === 1);
    await app.close();
    expect(logged[1]).toMatch(/^error .* the cluster no longer had its group/);
  });

  it('gives each replica the later jobs with its name if it has no group', async () => {
    cluster.names = ['import'];
    const Live = defineMailer({ name: 'import' });
    const alias = { provide: 'alias', useExisting: Live };
    @Controller()
    class Page extends Live {}
    const apps = [await start({ providers: [Live, alias] }), await start({ controllers: [Page] })];
    cluster.names.push('other', 'import');
    await until(() => handled.length >= 2);
    for (const app of apps) await app.close();
    expect({ handled, group: cluster.group }).toEqual({ handled: ['j-3', 'j-3'], group: undefined });
  });

  it.each([
    [{ cursorStore: 'store' }, 'cursorStore, which no longer exists; replace it by a group'],
    [{ groups: 'mail' }, 'the unknown option groups'],
    [{ group: undefined }, 'an invalid group'],
    [{ name: '' }, 'an invalid name'],
    ['mail', 'needs an object'],
  ])('does not start with the options %j', async (options, message) => {
    await expect(start({ providers: [defineMailer(options as OnJobEndedOptions)] })).rejects.toThrow(message);
  });

  it('does not start with a handler that would miss jobs, or with an old node', async () => {
    const perRequest = { provide: 'mailer', useClass: defineMailer(), scope: Scope.REQUEST };
    await expect(start({ providers: [defineMailer(), defineMailer()] })).rejects.toThrow('have the same group mail');
    await expect(start({ providers: [perRequest] })).rejects.toThrow('has no single instance');
    cluster.hasGroups = false;
    await expect(start()).rejects.toThrow('has no consumer groups; upgrade all nodes');
  });

  it('logs and repeats a failed read, handler or save, and skips no job', async () => {
    const steps: string[] = [];
    const failOnce = async (step: string): Promise<void> => {
      if (steps.push(step) === steps.indexOf(step) + 1) throw new Error('broken');
    };
    async function* read() {
      await failOnce('read');
      yield { id: 'j-1', view: {} as EndedJobView, claim: { confirm: async () => true, save: () => failOnce('save') } };
    }
    const handler = { label: 'Mails.send', group: 'mail', handle: () => failOnce('handle') };
    const source = { open: async () => undefined, read };
    const running = new JobEndedListener(handler, source, new AbortController().signal, cluster.clock, log).run();
    for (const count of [1, 2, 3]) {
      await until(() => logged.length === count);
      cluster.clock.advance(1_000);
    }
    await running;
    expect(steps).toEqual(['read', 'read', 'handle', 'handle', 'save', 'save']);
    expect(logged[1]).toBe('error Mails.send (group mail) failed for job j-1: broken; trying again in 1 s');
  });
});
