import type { HttpInit } from '@das/api-client';
import { FakeClock } from '@das/testing';
import { Controller, Global, Injectable, Module, Scope, type Type } from '@nestjs/common';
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
  readonly error?: string;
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
  /** The errors of the set-aside jobs. */
  readonly setAside = new Map<string, string>();
  readonly due = new Set<string>();
  /** Called before a request that waits is handled. */
  onWait: (node: string) => void = () => undefined;

  constructor(override readonly clock = new FakeClock()) {
    super(['http://a', 'http://b'], { discover: false }, clock);
  }

  override async request(url: string, { method, signal, body }: HttpInit): Promise<Response> {
    const { host, pathname, searchParams: query } = new URL(url);
    if (body !== undefined) return this.#serveGroup(pathname, JSON.parse(body as string) as GroupRequest, signal);
    if (pathname !== '/v1/ended-jobs') return this.#serveSetAside(method, pathname.split('/').at(-1)!);
    const after = query.get('after')!;
    const from = after === 'now' ? this.names.length : Number(after === 'oldest' ? 0 : after.slice(2));
    if (query.get('limit') === '0') return Response.json({ jobs: [], cursor: `c-${from}` });
    this.onWait(host);
    await until(() => this.names.length > from || this.due.size > 0 || signal?.aborted === true);
    signal?.throwIfAborted();
    if (from < this.deletedNo) return refuse(410, 'CURSOR_EXPIRED');
    const jobs = this.names.map((name, n) => {
      const id = `j-${n + 1}`;
      return { id, cursor: `c-${n + 1}`, view: name && { id, name } };
    });
    return Response.json({ jobs: jobs.slice(from), cursor: `c-${jobs.length}` });
  }

  #serveSetAside(method: string | undefined, id: string): Response {
    if (!this.hasGroups) return refuse(404, 'NOT_FOUND');
    if (id === 'set-aside-jobs') return Response.json({ jobs: [...this.due].map((job) => ({ job })) });
    if (method !== 'DELETE') return Response.json({ id, name: 'import' });
    this.due.delete(id);
    return Response.json({ removed: this.setAside.delete(id) });
  }

  async #serveGroup(path: string, request: GroupRequest, signal: HttpInit['signal']): Promise<Response> {
    const { group } = this;
    if (!this.hasGroups || (group === undefined && path.endsWith('/lease'))) return refuse(404, 'NOT_FOUND');
    if (path.endsWith('/commit') || request.error !== undefined) {
      if (group?.holder !== request.token) return refuse(409, 'LOCK_LOST');
      this.commits++;
      const job = path.split('/').at(-1)!;
      if (request.error !== undefined) this.setAside.set(job, request.error);
      this.due.delete(job);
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
    group.holder = request.token;
    return Response.json({ lease });
  }
}

async function until(isMet: () => boolean): Promise<void> {
  while (!isMet()) await new Promise((resolve) => setImmediate(resolve));
}

afterEach(() => jest.useRealTimers());
const useFakeTimers = () => jest.useFakeTimers({ doNotFake: ['setImmediate', 'nextTick', 'queueMicrotask'] });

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

/** Lets the pauses between the tries pass, until `isMet`. The listeners use the timers of the process. */
async function passPauses(isMet: () => boolean): Promise<void> {
  await until(() => (jest.advanceTimersByTime(1_000), isMet()));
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

  it('reports an expired position, and continues at the oldest job', async () => {
    Object.assign(cluster, { group: { no: 0, filter: 'import' }, names: ['import', 'import'], deletedNo: 1 });
    const app = await start();
    await until(() => cluster.group?.no === 2);
    await app.close();
    expect(handled).toEqual(['j-2']);
    expect(logged).toEqual([expect.stringMatching(/^error .* its position has expired. The cluster has deleted 1 of/)]);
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

  it('gives each replica the later jobs with its name with everyReplica', async () => {
    cluster.names = ['import'];
    const Live = defineMailer({ everyReplica: true, name: 'import' });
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
    [{ name: 'import' }, /exactly one of .* With { group: .* With { everyReplica: true }/],
    [{ group: 'mail', everyReplica: true }, 'needs exactly one of'],
    [{ everyReplica: false }, 'an invalid everyReplica'],
    [{ groups: 'mail' }, 'the unknown option groups'],
    [{ group: undefined }, 'an invalid group'],
    [{ name: '' }, 'an invalid name'],
    [{ group: 'mail', method: 'save' }, 'both provider and method'],
    [{ group: 'mail', provider: Date, method: 'getTime', name: 'x' }, 'both provider and method'],
    [{ group: 'mail', provider: 'Rows', method: 'save' }, 'an invalid provider'],
    ['mail', 'needs an object'],
  ])('does not start with the options %j', async (options, message) => {
    await expect(start({ providers: [defineMailer(options as OnJobEndedOptions)] })).rejects.toThrow(message);
  });

  it('does not start with a handler that would miss jobs, or if the cluster refuses its group', async () => {
    const perRequest = { provide: 'mailer', useClass: defineMailer(), scope: Scope.REQUEST };
    await expect(start({ providers: [defineMailer(), defineMailer()] })).rejects.toThrow('have the same group mail');
    await expect(start({ providers: [perRequest] })).rejects.toThrow('has no single instance');
    cluster.hasGroups = false;
    await expect(start()).rejects.toThrow('cannot read the ended jobs: NOT_FOUND');
  });

  it('does not start without options, or with another name than its group', async () => {
    class Bare {
      send(): void {}
    }
    OnJobEnded(undefined as never)(Bare.prototype, 'send', Object.getOwnPropertyDescriptor(Bare.prototype, 'send')!);
    await expect(start({ providers: [Bare] })).rejects.toThrow('Bare.send needs exactly one of');
    Object.assign(cluster, { group: { no: 0, filter: 'export' }, names: ['export'] });
    await expect(start()).rejects.toThrow(/handles the jobs with the name "export", and cannot change .* a new group/);
    expect(cluster.group).toEqual({ no: 0, filter: 'export' });
  });

  it('sets a job aside after five tries, handles the later ones, and handles it once when it is due', async () => {
    useFakeTimers();
    const app = await start();
    onJob = ({ id }) => (id === 'j-1' ? Promise.reject(new Error('x'.repeat(2_000))) : undefined);
    cluster.names = ['import', 'import'];
    await passPauses(() => cluster.group?.no === 2 || handled.length > 6);
    expect(handled.splice(0)).toEqual([...Array<string>(5).fill('j-1'), 'j-2']);
    expect([...cluster.setAside]).toEqual([['j-1', 'x'.repeat(1_000)]]);
    expect(logged.at(-1)).toContain('das job set-aside redeliver mail j-1');
    cluster.due.add('j-1');
    await passPauses(() => cluster.due.size === 0);
    expect({ tries: handled.splice(0).length, left: cluster.setAside.size }).toEqual({ tries: 1, left: 1 });
    onJob = () => undefined;
    cluster.due.add('j-1');
    await until(() => cluster.setAside.size === 0);
    await app.close();
    expect(handled).toEqual(['j-1']);
  });

  it('skips a job after five tries with everyReplica', async () => {
    useFakeTimers();
    const app = await start({ providers: [defineMailer({ everyReplica: true })] });
    onJob = ({ id }) => (id === 'j-1' ? Promise.reject(new Error('broken')) : undefined);
    cluster.names = ['import', 'import'];
    await passPauses(() => handled.length >= 6);
    await app.close();
    expect(handled).toEqual([...Array<string>(5).fill('j-1'), 'j-2']);
  });

  it('keeps a due job for the next holder if it loses the lease during its try', async () => {
    cluster.setAside.set('j-9', 'broken');
    cluster.due.add('j-9');
    onJob = () => ((cluster.group!.holder = 'another'), Promise.reject(new Error('broken')));
    const app = await start();
    await until(() => logged.length === 2);
    await app.close();
    expect({ handled, due: [...cluster.due] }).toEqual({ handled: ['j-9'], due: ['j-9'] });
  });

  it('waits for a slow handler before any shutdown hook, so the next replica does not repeat it', async () => {
    useFakeTimers();
    const steps: string[] = [];
    const defineDatabase = () => ({ provide: Symbol(), useValue: { onModuleDestroy: () => steps.push('closed') } });
    @Module({ providers: [defineDatabase()] })
    class Feature {}
    @Global()
    @Module({ providers: [defineDatabase()] })
    class Shared {}
    const imports = [Shared, DasModule.forRoot(), Feature];
    const first = await start({ imports, providers: [defineMailer(), defineDatabase()] });
    const finish = await startSlowHandler();
    const closing = first.close();
    let seconds = 0;
    await passPauses(() => ++seconds > 100);
    steps.push('written');
    finish();
    await closing;
    expect(steps).toEqual(['written', 'closed', 'closed', 'closed']);
    const second = await start();
    await until(() => cluster.group?.no === 2);
    await second.close();
    expect(handled).toEqual(['j-1', 'j-2']);
    expect(logged).toEqual([expect.stringMatching(/^warn Mailer.send .* the shutdown continues to wait/)]);
  });

  it('logs and repeats a failed read, handler or save, and skips no job', async () => {
    const steps: string[] = [];
    const failOnce = async (step: string): Promise<void> => {
      if (steps.push(step) === steps.indexOf(step) + 1) throw new Error('broken');
    };
    async function* read() {
      await failOnce('read');
      const claim = { confirm: async () => true, save: () => failOnce('save'), skip: jest.fn(), setAside: jest.fn() };
      yield { id: 'j-1', view: { id: 'j-1' } as EndedJobView, claim };
    }
    const handler = { label: 'Mails.send', group: 'mail', filter: null, handle: () => failOnce('handle') };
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
