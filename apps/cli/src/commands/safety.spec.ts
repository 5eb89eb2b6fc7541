// @tier ci
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { createAuthority } from '@das/authority';
import { findUsedLogin, getJoinHome, resolveEndpoint, updateHomeRecord, writeLogin } from '@das/cluster-home';
import { computePin } from '@das/platform/basics';
import { createContext } from '../context.js';
import type { ProcessIo } from '../process-io.js';
import { StubCluster, view } from '../testing/stub-cluster.js';
import { confirmOtherCluster } from './up/confirm-start.js';

const stub = StubCluster.forTests();
const joined = {
  url: 'https://a:1',
  invitation: 'i',
  name: 'w',
  role: 'worker',
  brokerUrl: '',
  gossipLabel: '',
} as const;

describe('a command that destroys data', () => {
  let destroyed: number;
  beforeEach(() => {
    destroyed = 0;
    stub.routes['DELETE /v1/jobs/j-1'] = (_, response) => (destroyed++, response.end('{"deleted":"j-1"}'));
    stub.routes['PUT /v1/config/job-retention'] = (request, response) =>
      void text(request).then((body) => {
        const problem = { type: 't', title: 't', status: 409, code: 'DELETION_UNCONFIRMED', detail: '2 ended jobs' };
        if (!body.includes('"mayDelete":true')) return response.writeHead(409).end(JSON.stringify(problem));
        destroyed++;
        return response.end('{"value":"1d","expiredJobs":2}');
      });
  });

  describe.each([
    ['job delete j-1', 'job j-1 (job.py) with its logs and the results of 3 items'],
    ['config set job-retention 1d', '2 ended jobs'],
  ])('das %s', (line, loss) => {
    it('names the loss and --yes without a terminal, and takes no answer from a pipe', async () => {
      Object.assign(stub, { piped: 'y\n', typed: '' });
      const { code, err } = await stub.das(line.split(' '));
      expect({ code, destroyed, err }).toEqual({ code: 2, destroyed: 0, err: expect.stringContaining('with --yes') });
      expect(err).toContain(loss);
      expect({ code: (await stub.das([...line.split(' '), '--yes'])).code, destroyed }).toEqual({
        code: 0,
        destroyed: 1,
      });
    });

    it.each([
      ['y\n', 1],
      ['Yes\n', 1],
      ['\n', 0],
      ['yesterday\n', 0],
      ['', 0],
    ])('asks on a terminal, and gets %j', async (typed, count) => {
      stub.typed = typed;
      const { code, err } = await stub.das(line.split(' '));
      expect(code === 0).toEqual(count === 1);
      expect(destroyed).toEqual(count);
      expect(err).toContain(`${loss}. Continue? [y/N]`);
    });
  });

  it('does not ask for a job that cannot be deleted', async () => {
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('running')));
    expect((await stub.das(['job', 'delete', 'j-1'])).err).toContain('das cancel j-1');
  });
});

it('asks before a join replaces the credential of another cluster, but not after a rotation or for a new address', async () => {
  const { certificate } = (await createAuthority(0)).ca;
  const confirm = (url: string, pin: string) =>
    confirmOtherCluster(createContext({} as ProcessIo, {}), stub.cwd, { url, pin });
  await confirm('https://b:1', 'other');
  await updateHomeRecord(stub.cwd, { joined });
  writeFileSync(join(stub.cwd, 'ca.crt'), certificate);
  await expect(confirm('https://b:1', 'other')).rejects.toThrow('the node w of another cluster (https://a:1)');
  await confirm('https://a:1', 'other');
  await confirm('https://b:1', computePin(certificate));
});

it('asks before DAS_TOKEN overwrites the token of a home', async () => {
  writeFileSync(join(stub.cwd, 'token'), 'old\n');
  const { code, err } = await stub.das(['up', '--home', stub.cwd], { DAS_TOKEN: 'new' });
  expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining('would overwrite the admin token') });
});

describe('a home that has joined a cluster', () => {
  beforeEach(async () => {
    mkdirSync(getJoinHome(stub.cwd), { recursive: true, mode: 0o700 });
    await updateHomeRecord(getJoinHome(stub.cwd), { joined });
  });

  it('asks before das up starts a second cluster, and names das join', async () => {
    const { code, err } = await stub.das(['--home', stub.cwd, 'up', '--detach'], {});
    expect({ code, err }).toEqual({
      code: 2,
      err: expect.stringContaining(`\`das --home ${stub.cwd} join --detach\` starts that node`),
    });
  });

  it('warns that its backup is not one of that cluster', async () => {
    const { err } = await stub.das(['--home', stub.cwd, 'cluster', 'backup', 'f'], {
      DAS_DATABASE_URL: 'postgres://127.0.0.1:1/d',
    });
    expect(err).toMatch(/^warning: .*to back up the cluster at https:\/\/a:1/);
  });

  it('uses a login despite --home, but only one at that cluster', async () => {
    const createCa = async () => (await createAuthority(0)).ca.certificate;
    const own = await createCa();
    const env = { HOME: stub.cwd };
    writeFileSync(join(getJoinHome(stub.cwd), 'ca.crt'), own);
    const isUsed = async (ca: string): Promise<boolean> => {
      await writeLogin(env, { urls: [joined.url], token: 't', ca });
      return (await findUsedLogin({ home: stub.cwd }, { cwd: stub.cwd, env })) !== undefined;
    };
    expect(await isUsed(await createCa())).toBe(false);
    expect(await isUsed(own)).toBe(true);
  });
});

describe('a command after `das env`', () => {
  it('does not send the token of a stopped cluster to the cluster of a login', async () => {
    const own = { HOME: stub.cwd };
    const url = 'http://127.0.0.1:1';
    await writeLogin(own, { urls: [joined.url], token: 't' });
    const findUrls = async (env: object) =>
      (await resolveEndpoint({}, { cwd: stub.cwd, env: { ...own, ...env } })).urls;
    expect(await findUrls({})).toEqual([joined.url]);
    expect(await findUrls({ DAS_URL: url, DAS_LOCAL_URL: url, DAS_TOKEN: 'of-the-home' })).toEqual([]);
  });
});

describe('a command on the wrong machine', () => {
  it.each(['down', 'cluster backup file', 'node replace m2', 'alloc remove a', 'service uninstall'])(
    'das %s does not ignore --url',
    async (line) => {
      const { code, err } = await stub.das(['--url', stub.url, ...line.split(' ')]);
      expect({ code, err }).toEqual({ code: 2, err: expect.stringContaining('works on a home, not on a URL') });
    },
  );

  it.each([
    ['cluster backup file', 'on the machine of `das up`'],
    ['cluster rotate-keys all --yes', 'on the machine of `das up`'],
    ['cluster restart', 'on the machine of the nodes'],
    ['node replace m2 --yes', 'on a machine that was started with --replicas 3'],
    ['alloc remove a', 'only on the machine of `das up`'],
  ])('das %s names the right one', async (line, hint) => {
    const { code, err } = await stub.das(line.split(' '), { DAS_URL: stub.url });
    expect({ code, err, requests: stub.requests }).toEqual({
      code: 2,
      err: expect.stringContaining(hint),
      requests: [],
    });
  });

  it('does not rotate the secrets of a database that belongs to another home', async () => {
    const { err } = await stub.das(['cluster', 'rotate-keys', 'all', '--yes'], {
      DAS_DATABASE_URL: 'postgres://127.0.0.1:1/d',
    });
    expect(err).toContain('has no secrets of a cluster');
  });
});
