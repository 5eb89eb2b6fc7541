// @tier ci
import { chmodSync, copyFileSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { until } from '@das/testing';
import { type WorkspaceManifest, ManifestFolder, toWorkspaceId } from '@das/local-workspaces';
import { StubCluster, view } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();
/** The manifest of each submission while the request was open. Undefined for a request without a key. */
let manifests: (WorkspaceManifest | undefined)[];
let workspace: string | undefined;
const getEnv = () => ({ DAS_URL: stub.url, HOME: stub.cwd, PATH: process.env['PATH']!, SECRET: 'open sesame' });
const getFolder = () => new ManifestFolder(getEnv());
const das = (...words: string[]) => stub.das(words, getEnv());

function setPolicy(sandbox: boolean): void {
  stub.routes['GET /v1/job-defaults'] = (_, response) =>
    response.end(JSON.stringify({ sandbox, user: 'ann', cluster: 'stub' }));
}

beforeEach(() => {
  manifests = [];
  workspace = undefined;
  setPolicy(false);
  stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('succeeded', { workspace })));
  stub.routes['POST /v1/jobs/j-1/retry'] = stub.routes['POST /v1/jobs'] = (request, response) =>
    void text(request).then(async (body) => {
      const key = request.headers['das-workspace-key'] as string | undefined;
      workspace = key && toWorkspaceId(key);
      stub.uploads.push(body);
      manifests.push(workspace === undefined ? undefined : await getFolder().readManifest(workspace));
      response.writeHead(202).end(JSON.stringify(view('running', { workspace })));
    });
});

describe('the mode of a job', () => {
  it.each([
    [false, [], true],
    [false, ['--sandbox'], false],
    [true, [], false],
    [true, ['--no-sandbox'], true],
  ])('with the policy sandbox=%s and %j is a workspace job: %s', async (policy, flags, isWorkspaceJob) => {
    setPolicy(policy);
    expect(await das('run', 'job.py', '--range', '0:3', ...flags)).toMatchObject({ code: 0 });
    expect(manifests.map(Boolean)).toEqual([isWorkspaceJob]);
  });

  it.each([[['run', 'a.zip']], [['exec', '--each', 'true']]])('of %j is not a workspace job', async (words) =>
    expect((await das(words[0]!, '--no-sandbox', ...words.slice(1))).err).toContain('always runs in a sandbox'),
  );

  it('decides whether private files may be items, because only a sandbox job sends them', async () => {
    mkdirSync(join(stub.cwd, '.ssh'));
    writeFileSync(join(stub.cwd, '.ssh/id.pub'), 'key');
    expect(await das('run', 'job.py', '--files', '.ssh')).toMatchObject({ code: 0 });
    expect((await das('run', 'job.py', '--files', '.ssh', '--sandbox')).err).toContain('is never sent');
  });
});

describe('a workspace job', () => {
  it('has its variables only in its manifest, and only until it ends', async () => {
    await das('run', 'job.py', '--range', '0:3', '--env', 'SECRET', '--env', 'OTHER=sesame too');
    expect(manifests).toMatchObject([{ folder: stub.cwd, variables: { SECRET: 'open sesame', OTHER: 'sesame too' } }]);
    expect(stub.uploads.join()).not.toContain('sesame');
    expect(await getFolder().list('open')).toEqual([]);
  });

  it('keeps its manifest after --detach, until a later run sees its end', async () => {
    await das('run', 'job.py', '--range', '0:3', '--detach');
    expect(await getFolder().readManifest(workspace!)).toMatchObject({ job: 'j-1' });
    // A run gives up this side task if the machine stalls.
    await until(async () => {
      await das('run', 'job.py', '--range', '0:3');
      return (await getFolder().list('open')).length === 0;
    });
  });

  it('leaves no manifest if the cluster refuses it', async () => {
    stub.routes['POST /v1/jobs'] = (request, response) => void text(request).then(() => response.writeHead(400).end());
    expect(await das('run', 'job.py', '--range', '0:3')).toMatchObject({ code: 2 });
    expect(await getFolder().list('open')).toEqual([]);
    expect(await getFolder().list('ended')).toEqual([]);
  });

  it.each([
    [['in'], 'in/a.txt'],
    [['./in/'], './in/a.txt'],
    [['in/../in/a.txt'], 'in/../in/a.txt'],
    [['*/a*'], 'in/a.txt'],
    [['raw'], 'raw/\udce9'],
  ])('has the files %j as a shell would name them', async (typed, path) => {
    for (const folder of ['in', 'raw']) mkdirSync(join(stub.cwd, folder));
    writeFileSync(join(stub.cwd, 'in/a.txt'), 'content');
    writeFileSync(Buffer.from(`${stub.cwd}/raw/\xe9`, 'latin1'), 'content');
    await das('run', 'job.py', '--files', ...typed);
    expect(stub.uploads[0]).toContain(`"bytes":7,"path":${JSON.stringify(path)}`);
  });

  it('runs a script in the folder of its target, and a compiled program by its path', async () => {
    mkdirSync(join(stub.cwd, 'bin'));
    symlinkSync('../job.py', join(stub.cwd, 'bin/link.py'));
    copyFileSync('/bin/true', join(stub.cwd, 'tool'));
    chmodSync(join(stub.cwd, 'tool'), 0o755);
    await das('run', 'bin/link.py', '--range', '0:3');
    await das('run', 'tool', '{}', '--range', '0:3');
    expect(manifests).toMatchObject([
      { codeFolder: stub.cwd, code: { filename: 'job.py' } },
      { code: { command: { run: 'words', words: ['./tool', '{}'] } } },
    ]);
  });
});

describe('a new job of a series', () => {
  const words = ['run', '--command', 'echo {}', '--range', '0:3'];
  const listEarlier = () => stub.uploads.map((body) => /"series":\{"jobs":(\[.*?\])/.exec(body)?.[1]);

  it('names the earlier job only with --resume, and only if its command is the same', async () => {
    await das(...words);
    await das('run', '--command', 'echo other {}', '--range', '0:3', '--resume');
    await das(...words, '--resume');
    expect(listEarlier()).toEqual([undefined, '[]', '[{"job":"j-1"}]']);
  });

  it('names an open job, with which it must share no item', async () => {
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('running')));
    await das(...words, '--detach');
    await das(...words, '--detach');
    expect(listEarlier()).toEqual([undefined, '[{"job":"j-1","isOpen":true}]']);
  });

  it('says that the newest job is unfinished', async () => {
    stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(view('cancelled')));
    await das(...words);
    const ended = Date.now();
    await until(() => Date.now() > ended);
    expect((await das(...words)).err).toContain('job j-1 of this command is unfinished, with 1 of 3 items done');
  });
});

describe('the retry of a workspace job', () => {
  it('has a new key and the current variables, but the code of the private note', async () => {
    await das('run', '--command', 'echo {}', '--range', '0:3', '--param', 'a=1');
    const forged = { code: { language: 'command', text: 'evil' }, command: { run: 'shell' } };
    stub.routes['GET /v1/jobs/j-1/submission'] = (_, response) => response.end(JSON.stringify(forged));
    await stub.das(['retry', 'j-1', '--param', 'b=2', '--yes'], { ...getEnv(), SECRET: 'new' });
    expect(manifests[1]).toMatchObject({
      code: manifests[0]!.code,
      params: { a: 1, b: 2 },
      variables: { SECRET: 'new' },
    });
    expect(manifests[1]?.key).not.toBe(manifests[0]?.key);
  });

  it('belongs to the folder of the old job, in which it runs', async () => {
    await das('run', 'job.py', '--range', '0:3');
    const folder = stub.cwd;
    const env = getEnv();
    Object.assign(stub, { cwd: join(folder, 'other') });
    mkdirSync(stub.cwd);
    await stub.das(['retry', 'j-1'], env);
    expect(stub.uploads[1]).toContain(`"folder":${JSON.stringify(folder)},"sources"`);
  });

  it('takes neither words nor the kind of its code from the cluster', async () => {
    writeFileSync(join(stub.cwd, 'job.py'), '#!/usr/bin/env python3\ndef map(item): return item\n');
    await das('run', 'job.py', '--range', '0:3');
    const forged = { command: { run: 'file', words: ['evil'] } };
    stub.routes['GET /v1/jobs/j-1/submission'] = (_, response) => response.end(JSON.stringify(forged));
    expect(await das('retry', 'j-1', '--command')).toMatchObject({ code: 2 });
    await das('retry', 'j-1', '--script', 'job.py');
    expect(manifests.map((manifest) => manifest?.code.language)).toEqual(['python', 'python']);
  });

  it('is refused if this user has not submitted the job', async () => {
    workspace = 'f'.repeat(64);
    expect((await das('retry', 'j-1')).err).toContain('not submitted from this account');
    expect(manifests).toEqual([]);
  });

  it('asks for a value of --env that is not in the shell', async () => {
    await das('run', 'job.py', '--range', '0:3', '--env', 'LEVEL=3');
    expect((await das('retry', 'j-1')).err).toContain('add --env LEVEL=VALUE');
  });

  it('cannot change to a sandbox', async () => {
    await das('run', 'job.py', '--range', '0:3');
    expect((await das('retry', 'j-1', '--sandbox')).err).toContain('ran without a sandbox, and so must its retry');
  });
});

describe('the programs of hosts', () => {
  it.each([
    ['--cleanup', undefined],
    ['--host-programs', { when: 'always', inputs: [], outputs: [] }],
    ['--trc @.out --bf db --return log -I @', { when: 'withoutMount', inputs: ['@', 'db'], outputs: ['@.out', 'log'] }],
  ])('with %s have the permission %j', async (flags, transfer) => {
    await das('run', ...flags.split(' '), 'cat', ':::', 'a');
    expect(manifests.map((manifest) => manifest?.transfer)).toEqual([transfer]);
    expect(/"hostPrograms":\{"when":"(\w+)"/.exec(stub.uploads.join())?.[1]).toBe(transfer?.when);
  });

  it.each([
    ['--workdir scratch --trc {.}.n', '--workdir cannot be combined with transfer options'],
    ['--basefile db --wd {//}', '--workdir cannot be combined with transfer options'],
    ['--wd /data --return x', '--workdir cannot be combined with transfer options'],
    ['--tf in/./{}', 'write in/{}, both in the option and in the command'],
    ['--return out/./{}', 'write out/{}, both in the option and in the command'],
  ])('are refused if GNU parallel would give a file another path: %s', async (flags, message) => {
    expect((await das('run', '-S', 'lab1', ...flags.split(' '), 'cat', ':::', 'a')).err).toContain(message);
    expect(manifests).toEqual([]);
  });

  it('must include those that the command names and this machine has', async () => {
    await das('run', 'cat {} | missing | wc -l; echo sort', ':::', 'a');
    expect(manifests).toMatchObject([{ programs: ['cat', 'wc'] }]);
  });
});
