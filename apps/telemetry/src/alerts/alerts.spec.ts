import {
  type Alert,
  Fault,
  type NodeAttempt,
  type Waiting,
  clusterActivity,
  clusterEvents,
  coordinator,
  countSetAsideJobs,
  currentTerm,
  examineReplication,
  executorHeartbeat,
  jobsWaiting,
  listJobRows,
  listMembers,
  listMissingServices,
  rollCall,
  type ServiceName,
  readPolicies,
} from '@das/contracts';
import { type JobId, type NodeId, parseNodeId } from '@das/kernel';
import { TypedServiceBus } from '@das/messaging';
import { MemoryEventLog, MemoryHub } from '@das/messaging/testing';
import { type RunningService, startService } from '@das/platform';
import { FakeClock, flushPromises, createTestLog } from '@das/testing';
import { startTestServer } from '@das/testing/http';
import { text } from 'node:stream/consumers';
import { service } from '../service.js';
import { createHeartbeat } from '../testing/heartbeat.js';
import { Webhook } from './webhook.js';

interface Message {
  readonly text: string;
  readonly status: string;
}

/** Receives the requests of the webhook, and replies with `status`. */
class Receiver {
  readonly messages: Message[] = [];
  status = 200;
  authorization: string | undefined;
  #notify = (): void => undefined;

  /** Returns the URL of the webhook. */
  async listen(): Promise<string> {
    const url = await startTestServer((request, response) => {
      void text(request).then((body) => {
        this.messages.push(JSON.parse(body) as Message);
        this.authorization = request.headers.authorization;
        response.writeHead(this.status).end();
      });
      response.on('close', () => setImmediate(() => this.#notify()));
    });
    return `${url}/secret`;
  }
  /** Resolves after the next request. */
  next(): Promise<void> {
    return new Promise((done) => (this.#notify = done));
  }
}

describe('alerts', () => {
  const a = parseNodeId('node-a');
  const b = parseNodeId('node-b');
  let clock: FakeClock;
  let hub: MemoryHub;
  let bus: TypedServiceBus;
  let events: MemoryEventLog;
  let receiver: Receiver;
  let url: string;
  let logged: string[];
  const running: RunningService[] = [];
  let waiting: JobId[];
  let attempts: NodeAttempt[];
  let hasLeader: boolean;
  let isStoreLost: boolean;
  let missing: ServiceName[];
  let stopJobSplitter: () => unknown;
  let ids = 0;

  const log = createTestLog((line) => logged.push(line));
  const start = async (node: NodeId): Promise<RunningService> => {
    const env = { DAS_NODE: node };
    const started = await startService(service, env, { transport: { bus: hub.connect(), events }, clock, log });
    running.push(started);
    return started;
  };
  /** Advances the clock while the given nodes send heartbeats. The first of these nodes is the leader. */
  const pass = async (seconds: number, nodes: readonly NodeId[]): Promise<void> => {
    for (let i = 0; i < seconds; i++) {
      for (const node of nodes) bus.publish(executorHeartbeat, createHeartbeat(node, { attempts }));
      if (hasLeader) bus.publish(coordinator, { leader: nodes[0]!, term: 1, resigned: false, trustMs: 1 });
      await clock.advanceAsync(1_000);
      await flushPromises();
    }
  };
  const codes = async (): Promise<string[]> =>
    (await bus.request(clusterActivity, {})).body.alerts.map(({ code, until }) => (until ? `${code} ended` : code));

  beforeEach(async () => {
    clock = new FakeClock();
    hub = new MemoryHub(clock);
    events = new MemoryEventLog();
    receiver = new Receiver();
    logged = [];
    waiting = [];
    attempts = [];
    hasLeader = true;
    isStoreLost = false;
    url = await receiver.listen();
    bus = new TypedServiceBus(hub.connect(), { node: a, service: 'results-store' }, clock, () => `id-${(ids += 1)}`);
    missing = [];
    stopJobSplitter = await bus.handle(listMissingServices, async () => ({ node: a, missing }));
    await bus.handle(currentTerm, async () => {
      if (isStoreLost) throw new Fault('STORE_UNAVAILABLE', 'the database is unavailable');
      return { term: 1, renewedAgoMs: 1 };
    });
    await bus.handle(readPolicies, async () => {
      if (isStoreLost) throw new Fault('STORE_UNAVAILABLE', 'the database is unavailable');
      return { texts: { 'alert-webhook': url, 'alert-wait': '1m' } };
    });
    await bus.handle(listJobRows, async () => ({
      rows: waiting.map((job) => ({
        job,
        name: 'x',
        state: 'running' as const,
        sealed: true,
        paused: job === 'j-paused',
        startAt: job === 'j-delayed' ? 2 : 1,
        items: 5,
        committed: 0,
        failed: 0,
        createdAt: 1,
      })),
      now: 1,
    }));
  });
  afterEach(async () => {
    await Promise.all(running.splice(0).map((service) => service.close()));
    await bus.close();
  });

  it('name each missing service, and do not blame the database for a missing results-store', async () => {
    const listActive = async () =>
      (await bus.request(clusterActivity, {})).body.alerts.flatMap(({ id, until }) =>
        until ? [] : id.replace(/:\d+$/, ''),
      );
    await start(a);
    missing = ['membership', 'results-store'];
    isStoreLost = true;
    await pass(20, [a]);
    expect((await listActive()).sort()).toEqual(['SERVICE_MISSING:membership', 'SERVICE_MISSING:results-store']);
    isStoreLost = false;
    stopJobSplitter();
    await pass(25, [a]);
    expect(await listActive()).toEqual(['SERVICE_MISSING:job-splitter']);
  });

  it('report a missing leader although a job-splitter still calls the roll', async () => {
    await start(a);
    hasLeader = false;
    for (let calls = 0; calls < 4; calls++) {
      bus.publish(rollCall, { term: 1 });
      await pass(5, [a]);
    }
    expect(await codes()).toEqual(['LEADER_MISSING']);
  });

  it('go to a webhook that was set after the start, also while the database is unavailable', async () => {
    const later = url;
    url = 'none';
    await start(a);
    await pass(1, [a]);
    url = later;
    await pass(10, [a]);
    isStoreLost = true;
    await Promise.all([receiver.next(), pass(60, [a])]);
    expect(receiver.messages[0]?.text).toContain('database');
  });

  it('reports a missing standby until the database no longer needs one', async () => {
    const servers = { primary: null, synchronousNames: '*', standbys: [], databaseHosts: 1, hasObjectFolder: true };
    await bus.handle(examineReplication, async () => servers);
    await bus.handle(listMembers, async () => ({ members: [] }));
    await start(a);
    await pass(45, [a]);
    expect(await codes()).toEqual(['REDUNDANCY_LOST']);
    servers.synchronousNames = '';
    await pass(30, [a]);
    expect(await codes()).toEqual(['REDUNDANCY_LOST ended']);
  });

  it('shows the alert of a node as ended as soon as the node is back, and as the same alert if it is lost again', async () => {
    await start(a);
    await pass(5, [a, b]);
    await pass(15, [a]);
    expect(await codes()).toEqual(['NODE_UNAVAILABLE']);
    await pass(1, [a, b]);
    expect(await codes()).toEqual(['NODE_UNAVAILABLE ended']);
    await pass(5, [a]);
    expect(await codes()).toEqual(['NODE_UNAVAILABLE']);
  });

  it('sends the begin and the end of an alert once, although another node takes over and the first one restarts', async () => {
    const first = await start(a);
    await start(b);
    const lost = parseNodeId('node-c');
    await pass(5, [a, b, lost]);
    const begun = receiver.next();
    await pass(15, [a, b]);
    await begun;
    expect(receiver.messages).toMatchObject([{ status: 'firing' }]);
    expect(receiver.messages[0]?.text).toContain('node-c does not respond');
    await pass(1, [a, b]);

    await first.close();
    await pass(10, [b]);
    await start(a);
    const ended = receiver.next();
    await pass(25, [a, b, lost]);
    await ended;
    await pass(5, [a, b, lost]);
    const about = receiver.messages.filter(({ text }) => text.includes('node-c'));
    expect(about.map(({ status }) => status)).toEqual(['firing', 'resolved']);
    expect(await codes()).toContain('NODE_UNAVAILABLE ended');
  });

  it.each([
    ['is killed', false],
    ['is killed and starts again at once', true],
  ])('sends one alert about a stopped database, also if the reporter %s', async (_, restarts) => {
    const failing = (['read', 'append'] as const).map((method) =>
      jest.spyOn(events, method).mockRejectedValue(new Error('stopped')),
    );
    const first = await start(a);
    await start(b);
    isStoreLost = true;
    const begun = receiver.next();
    await pass(30, [a, b]);
    await begun;
    await pass(2, [a, b]);
    // A killed service cannot announce that it stops.
    const silenced = jest.spyOn(TypedServiceBus.prototype, 'publish').mockReturnValue();
    await first.close();
    silenced.mockRestore();
    if (restarts) await start(a);
    await pass(60, [a, b]);
    isStoreLost = false;
    for (const spy of failing) spy.mockRestore();
    const ended = receiver.next();
    await pass(30, [a, b]);
    await ended;
    await pass(2, [a, b]);
    expect(receiver.messages.map(({ status }) => status)).toEqual(['firing', 'resolved']);
    const stored = await events.read(clusterEvents, { after: 0, limit: 100 });
    expect(stored.at(-1)?.event).toMatchObject({ alert: { code: 'DATABASE_UNAVAILABLE' }, notified: 'end' });
  });

  it('reads the stored alerts after a restart of all services', async () => {
    hasLeader = false;
    const first = await start(a);
    await pass(20, [a]);
    await first.close();
    await start(a);
    await pass(1, [a]);
    expect(await codes()).toEqual(['LEADER_MISSING']);
  });

  it('reports a job that waits although slots are free', async () => {
    waiting = ['j-1' as JobId];
    await start(a);
    await pass(60, [a]);
    expect(await codes()).not.toContain('JOB_WAITS');
    await pass(15, [a]);
    expect(await codes()).toContain('JOB_WAITS');
  });

  it('reports a group with set-aside jobs until they are gone, also while the store does not reply', async () => {
    const groups = [{ owner: 'ann', group: 'mail', jobs: 3, first: 'j-1' as JobId }];
    await start(a);
    const stop = await bus.handle(countSetAsideJobs, async () => ({ groups }));
    await pass(25, [a]);
    const text = expect.stringMatching(
      /group mail has set aside job j-1 and 2 more.*das job set-aside list --owner ann/,
    ) as string;
    expect((await bus.request(clusterActivity, {})).body.alerts).toMatchObject([{ job: 'j-1', text }]);
    stop();
    await pass(40, [a]);
    expect(await codes()).toEqual(['JOB_SET_ASIDE']);
    await bus.handle(countSetAsideJobs, async () => ({ groups: [] }));
    await pass(30, [a]);
    expect(await codes()).toEqual(['JOB_SET_ASIDE ended']);
  });

  const announce = (reason: Omit<Waiting, 'text'>): void =>
    bus.publish(jobsWaiting, { jobs: [{ job: 'j-1' as JobId, waiting: { ...reason, text: '' } }] });

  it('does not report a job that is paused, is delayed, or waits for its rate', async () => {
    waiting = ['j-paused', 'j-delayed', 'j-1'] as JobId[];
    await start(a);
    await pass(5, [a]);
    announce({ code: 'quota' });
    await pass(75, [a]);
    expect(await codes()).toEqual([]);
  });

  it('names the items that keep other jobs from all slots', async () => {
    const running = { job: 'j-7', generation: 1, attempt: 1, phase: 'running', items: 0, runningMs: 1e5, itemMs: 1e5 };
    attempts = ['map:0-1', 'map:1-2'].map((part) => ({ ...running, part }) as NodeAttempt);
    await start(a);
    await pass(70, [a]);
    expect(await codes()).toEqual([]);
    announce({ code: 'slots', used: 0 });
    await pass(70, [a]);
    const text = expect.stringContaining('item 1 of job j-7 on node-a, item 2 of job j-7 on node-a') as string;
    expect((await bus.request(clusterActivity, {})).body.alerts).toMatchObject([{ code: 'ITEMS_BLOCK', text }]);
  });

  it('reports a group that stays at one job, but not one that is merely busy', async () => {
    let handled = 0;
    const busy = (group: string, no: number) => ({ owner: 'ann', group, job: `j-${no}` as JobId });
    await start(a);
    await bus.handle(countSetAsideJobs, async () => ({ groups: [], busy: [busy('hung', 0), busy('slow', ++handled)] }));
    await pass(55, [a]);
    expect(await codes()).toEqual([]);
    await pass(30, [a]);
    expect((await bus.request(clusterActivity, {})).body.alerts).toMatchObject([{ code: 'HANDLER_HANGS', job: 'j-0' }]);
  });

  it('publishes alerts as events, which clients can read for a day', async () => {
    hasLeader = false;
    await start(a);
    await pass(20, [a]);
    const [stored] = await events.read(clusterEvents, { after: 0, limit: 1 });
    expect(stored?.event).toMatchObject({ event: 'alert', alert: { code: 'LEADER_MISSING' } });
  });

  it('continues alerts when another node takes over, and works if the first node by name has no telemetry', async () => {
    waiting = ['j-1' as JobId];
    const first = await start(a);
    const withoutTelemetry = parseNodeId('node-0');
    await start(b);
    await pass(70, [withoutTelemetry, a, b]);
    isStoreLost = true;
    await pass(30, [withoutTelemetry, a, b]);
    const alerts = await codes();
    expect(alerts.sort()).toEqual(['DATABASE_UNAVAILABLE', 'JOB_WAITS']);
    await first.close();
    await pass(100, [withoutTelemetry, a, b]);
    isStoreLost = false;
    await pass(10, [withoutTelemetry, a, b]);
    expect((await codes()).sort()).toEqual(alerts);
  });

  it('sends the user and the password in the URL of the webhook as basic authentication', async () => {
    const alert: Alert = { id: '1', code: 'JOBS_FAIL', text: 'jobs fail', since: 1 };
    const webhook = new Webhook(url.replace('//', '//anna:p%40ss%@'), clock, log);
    expect(await webhook.send([alert])).toEqual([alert]);
    expect(logged).toEqual([]);
    expect(receiver.authorization).toBe(`Basic ${btoa('anna:p@ss%')}`);
  });

  it('tries the webhook until it accepts the alerts, one by one, and does not log its address', async () => {
    receiver.status = 500;
    const webhook = new Webhook(url, clock, log);
    const one: Alert = { id: '1', code: 'JOBS_FAIL', text: 'jobs fail', since: 1 };
    const other: Alert = { id: '2', code: 'JOB_WAITS', text: 'job waits', since: 1 };
    for (let tries = 1; tries < 20; tries++) {
      expect(await webhook.send([one, other])).toEqual([]);
      expect(await webhook.send([one, other])).toEqual([]);
      clock.advance(60_000);
    }
    expect(receiver.messages.map(({ text }) => text.split('\n').length).slice(0, 3)).toEqual([2, 1, 1]);
    receiver.status = 200;
    expect(await webhook.send([one, other])).toEqual([other]);
    expect(await webhook.send([one])).toEqual([one]);
    expect(logged).toHaveLength(1);
    expect(logged.join()).not.toContain('secret');
  });
});
