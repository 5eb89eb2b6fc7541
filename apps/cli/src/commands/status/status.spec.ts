import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { identify, identifyMachine } from '@das/cluster-home';
import { summarizeServices } from '@das/contracts';
import { closeTestServers } from '@das/testing/http';
import { StubCluster } from '../../testing/stub-cluster.js';

describe('das status', () => {
  const stub = StubCluster.forTests();
  const reply = (route: string, body: object): void => {
    stub.routes[`GET ${route}`] = (_, response) => response.end(JSON.stringify(body));
  };
  const replyWithNode = (node: object, summary = {}): void =>
    reply('/v1/nodes', { nodes: [node], summary: { services: [], ...summary } });
  const waitingRow = (id: string) => ({ id, state: 'waiting', waiting: { code: 'placement', text: 'It waits.' } });
  beforeEach(() => {
    reply('/v1/session', { user: 'ada', scopes: ['admin'] });
    reply('/v1/leader', { leader: 'node-1', term: 1 });
    replyWithNode({ name: 'node-1', state: 'alive', slots: 4, jobSlots: { 'j-1': 1, 'j-9': 3 } });
  });

  it('counts the jobs on all pages, and names each reason to wait once', async () => {
    stub.routes['GET /v1/jobs?*'] = ({ url = '' }, response) =>
      response.end(
        JSON.stringify(
          url.includes('cursor')
            ? { rows: [waitingRow('j-2'), { id: 'j-1', state: 'running' }] }
            : { rows: [waitingRow('j-3')], next: '5.j-3' },
        ),
      );
    expect(await stub.das(['status'])).toMatchObject({
      code: 0,
      out: expect.stringContaining(
        'jobs    1 running, 2 waiting; 4 of 4 slots busy\n        j-2 and 1 more: It waits.\n',
      ),
    });
  });

  it('shows a user who sees only own jobs that others use the slots', async () => {
    reply('/v1/session', { scopes: ['read'] });
    reply('/v1/jobs?*', { rows: [{ id: 'j-1', state: 'running' }] });
    expect((await stub.das(['status'])).out).toContain('(yours); 4 of 4 slots busy, 3 with jobs of other users');
  });

  it('shows the caller and the leader, also as JSON', async () => {
    const { out } = await stub.das(['status']);
    expect(out).toContain(`user    ada at ${stub.url}, with the scopes admin\nleader  node-1, term 1\n`);
    expect(JSON.parse((await stub.das(['status', '--json'])).out)).toMatchObject({
      caller: { user: 'ada', scopes: ['admin'], url: stub.url },
      leader: { leader: 'node-1', term: 1 },
    });
  });

  it('shows the instances of each service', async () => {
    const node = { name: 'node-1', state: 'alive', slots: 0, services: ['election'] } as const;
    replyWithNode(node, { services: summarizeServices([node]) });
    const { out } = await stub.das(['status']);
    expect(out).toMatch(/^election +1 +0 +node-1$/m);
    expect(out).toMatch(/^executor +0 +0 +none$/m);
  });

  it('names the next step for a dead node', async () => {
    replyWithNode({ name: 'far', state: 'dead', slots: 4 });
    expect((await stub.das(['status'])).out).toContain('far: run `das status` on that machine');
  });

  it('names the removal of a dead replica, which has no machine of its own', async () => {
    replyWithNode({ name: 'executor-3f2a', state: 'dead', slots: 4, services: ['executor'] });
    const { out } = await stub.das(['status']);
    expect(out).toContain('if it was replaced, run `das node remove executor-3f2a`');
    expect(out).not.toContain('on that machine');
  });

  it('says that commits wait, without asking for the jobs', async () => {
    reply('/v1/survival', { survives: false, commitsWait: true, reasons: ['no standby'], primary: 'm1', standbys: [] });
    expect(await stub.das(['status'])).toMatchObject({
      code: 1,
      out: expect.stringMatching(
        /jobs {4}unknown\nservers primary m1, standbys none\n.*\n +no standby\nfault +no standby confirms.*\nnext /,
      ),
    });
    expect(stub.requests.join()).not.toContain('/v1/jobs');
  });

  it('prints an outage as JSON', async () => {
    closeTestServers();
    const { code, out } = await stub.das(['status', '--json']);
    expect(code).toBe(1);
    expect(JSON.parse(out)).toMatchObject({ isHealthy: false, troubles: [{ code: 'unreachable' }] });
  });

  it('names a server that the supervisor restarts, and other commands point to it', async () => {
    const home = join(stub.cwd, 'home');
    mkdirSync(home, { mode: 0o700 });
    const state = { version: 1, state: 'starting', supervisor: await identify(process.pid), tokenFile: '', nodes: [] };
    const postgres = { url: 'postgres://h', logFile: '/pg.log' };
    writeFileSync(join(home, 'cluster.json'), JSON.stringify({ ...state, postgres, machine: identifyMachine() }));
    expect(await stub.das(['status'], {})).toMatchObject({
      code: 1,
      out: expect.stringMatching(/Postgres has stopped.*\nnext .*\/pg.log/),
    });
    expect((await stub.das(['nodes'], {})).err).toMatch(/is not ready; .* status` shows the cause/);
  });
});
