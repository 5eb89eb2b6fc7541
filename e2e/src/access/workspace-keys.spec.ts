// @tier release
// An adversary with the admin token tries to run code in a workspace job. Each attack would create the file `hacked` in the folder of the victim.
import { chmodSync, chownSync, existsSync, renameSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type JobView, api, workspaceKeyHeader } from '@das/contracts';
import { needs } from '@das/testing/run';
import { type WorkspaceManifest, createWorkspaceKey, toWorkspaceId } from '@das/local-workspaces';
import { connect } from '@nats-io/transport-node';
import { waitForEnd, writeFiles } from '../support/harness.js';
import { type Rest, getRejection } from '../support/rest.js';
import { startSession } from './sessions.js';
import { Submitter, hold } from './submitter.js';

needs('root');

const victim = new Submitter('das up --nodes 1 --detach');
const { run, shell } = victim;
let admin: Awaited<ReturnType<Submitter['stealToken']>>;

beforeEach(async () => {
  admin ??= await victim.stealToken();
});
afterEach(() => expect(existsSync(join(victim.folder, 'hacked'))).toBe(false));

const input = { items: [1] };
const toCommand = (text: string, command = {}) => ({ code: { language: 'command', text }, command, input });
const attack = toCommand('touch hacked');
const withKey = (key: string) => ({ [workspaceKeyHeader]: key });

async function submit(upload: object, key: string, rest: Rest = admin.rest): Promise<JobView> {
  return waitForEnd(rest, (await rest.call(api.submitJob, {}, { upload, headers: withKey(key) })).id);
}

interface Proven {
  readonly manifest: WorkspaceManifest;
  readonly submission: object;
}

/** Runs a job of the victim, whose code must call `sh hold`. Reads the manifest and calls `meanwhile` before the end, which erases the manifest. */
async function prove(words: string, meanwhile?: (proven: Proven) => Promise<void>): Promise<Proven> {
  await writeFiles(victim.folder, { hold });
  const job = await run(`rm -f go; das run --detach --range 1:2 ${words}`);
  try {
    const submission = { ...(await admin.rest.call(api.getSubmission, { job })), input };
    const proven = { manifest: await victim.readManifest(job), submission };
    await meanwhile?.(proven);
    return proven;
  } finally {
    await run('touch go');
    expect(await waitForEnd(admin.rest, job)).toMatchObject({ state: 'succeeded' });
  }
}

/** Stores a manifest under a new key and without a job. A submission with this key reaches the node like an assignment that is forged. */
function copyManifest(
  manifest: WorkspaceManifest,
  changes: Partial<WorkspaceManifest> = {},
): { key: string; file: string } {
  const key = createWorkspaceKey();
  const file = join(victim.manifests, toWorkspaceId(key));
  const { uid, gid } = statSync(victim.home);
  writeFileSync(file, JSON.stringify({ ...manifest, key, job: undefined, ...changes }), { mode: 0o600 });
  chownSync(file, uid, gid);
  return { key, file };
}

/** The node finds no valid manifest. It has no /dev/fuse, so it cannot run the job remotely either. */
const noManifest = /your account|\/dev\/fuse/;

const expectRefusal = ({ state, failure }: JobView, reason: string | RegExp): void =>
  expect({ state, code: failure?.code, message: failure?.message }).toEqual({
    state: 'failed',
    code: 'WORKSPACE_UNAVAILABLE',
    message: expect.stringMatching(reason),
  });

describe('without the key', () => {
  it('no workspace job starts, also not with the ID of a workspace as the key', async () => {
    const { manifest } = await prove('--command -- sh hold {}');
    const id = toWorkspaceId(manifest.key);
    for (const key of [createWorkspaceKey(), id]) expectRefusal(await submit(attack, key), noManifest);
    const claim = admin.rest.submit({ ...attack, workspace: { id } });
    expect((await getRejection(claim)).problem).toMatchObject({ code: 'REQUEST_INVALID' });
  });

  it('no client adds items to a job, or changes its code or parameters', async () => {
    const pipe = `(echo true; until [ -e go ]; do sleep 0.05; done) | das run --follow --command 'touch held; eval {}'`;
    const running = shell(pipe);
    try {
      await victim.waitForFile('held');
      const { id: job, workspace = '' } = await admin.rest.view('last');
      const { url, headers: bearer } = admin.rest;
      const session = await startSession(url, { token: admin.token });
      for (const sender of [
        bearer,
        session,
        ...[workspace, 'a'.repeat(64)].map((key) => ({ ...bearer, ...withKey(key) })),
      ]) {
        const headers = { ...sender, 'content-type': 'application/x-ndjson' };
        const reply = await fetch(`${url}/v1/jobs/${job}/items?from=1`, {
          method: 'POST',
          headers,
          body: '"touch hacked"\n',
        });
        expect(await reply.json()).toMatchObject({ code: 'WORKSPACE_KEY_MISSING' });
      }
      const nats = await connect({ servers: admin.natsUrl, token: admin.token });
      const adding = nats.request('das.v1.jobs.add.me', JSON.stringify({ job, from: 1, items: ['touch hacked'] }), {
        timeout: 60_000,
      });
      expect((await adding.finally(() => nats.close())).string()).toContain('WORKSPACE_KEY_MISSING');
      for (const change of [{ code: attack.code }, { params: { a: 1 } }, { env: { BASH_ENV: 'x' } }]) {
        const init = { method: 'PATCH', headers: { 'content-type': 'application/json' }, body: JSON.stringify(change) };
        expect(await (await admin.rest.raw(`/v1/jobs/${job}`, init)).json()).toMatchObject({ code: 'REQUEST_INVALID' });
      }
    } finally {
      await run('touch go');
    }
    expect(await running).toMatchObject({ code: 0 });
  });

  it('no client answers for the file service, or sees the requests of a remote node', async () => {
    const job = await run(`das run --detach --range 0:1 --command '${hold}; : {}'`);
    const { workspace = '' } = await admin.rest.view(job);
    const body = '{}';
    const poll = async (more: object): Promise<unknown> => {
      const init = { method: 'POST', headers: { 'content-type': 'application/json', ...more }, body };
      return (await admin.rest.raw(`/v1/jobs/${job}/workspace`, init)).json();
    };
    try {
      for (const headers of [{}, withKey(workspace), withKey(createWorkspaceKey())])
        expect(await poll(headers)).toMatchObject({ code: 'WORKSPACE_KEY_MISSING' });
      expect(await poll(withKey((await victim.readManifest(job)).key))).toEqual({ offers: [] });
    } finally {
      await run('touch go');
    }
    await waitForEnd(admin.rest, job);
  });

  it('a job is not repeated, and the victim neither retries nor resumes a job of the adversary', async () => {
    const line = `das run --resume --range 1:2 --command 'echo {} >> count; cat count'`;
    await run(line);
    const { id: job } = await admin.rest.view('last');
    const retry = (headers = {}) =>
      admin.rest.call(api.retryJob, { job }, { upload: { items: 'all', code: attack.code }, headers });
    expect((await getRejection(retry())).problem).toMatchObject({ code: 'WORKSPACE_KEY_MISSING' });
    for (const source of [{ input: { job, retry: 'all' } }, { envFrom: job }, { reuse: job }])
      await getRejection(admin.rest.submit({ ...attack, ...source }));
    expectRefusal(await waitForEnd(admin.rest, (await retry(withKey(createWorkspaceKey()))).id), noManifest);
    expect((await shell('das retry last --all')).stderr).toContain('not submitted from this account');

    const planted = await admin.rest.submit({ ...toCommand(`touch ${victim.folder}/hacked`), retries: 0 });
    await waitForEnd(admin.rest, planted.id);
    expect((await shell(`das retry ${planted.id} --no-sandbox`)).stderr).toContain('and so must its retry');
    expect(await shell(`das retry ${planted.id}`)).toMatchObject({ code: 1 });
    await waitForEnd(admin.rest, (await admin.rest.submit(toCommand('echo {} >> count; cat count'))).id);
    expect((await shell(line)).stderr).not.toMatch(new RegExp(`resumed .* from job (?!${job})`));
  });
});

describe('a node', () => {
  it('runs no second job with a key, before or after its variables are erased', async () => {
    const { manifest, submission } = await prove('--command -- sh hold {}', async (running) => {
      const named = copyManifest(running.manifest, { job: running.manifest.job });
      expectRefusal(await submit(running.submission, named.key), 'in its ID');
    });
    const ended = copyManifest(manifest, { job: manifest.job });
    await run('das exec -- true');
    expectRefusal(await submit(submission, ended.key), noManifest);
  });

  it('refuses code, words and parameters that differ from the manifest', async () => {
    await writeFiles(victim.folder, { 'job.py': `import os\ndef map(n): return os.system('sh hold')\n` });
    const script = `import os\ndef map(n): os.system('touch hacked')\n`;
    const forgeries = {
      "--command 'sh hold {}'": [
        attack,
        toCommand('sh hold {}', { run: 'words', words: ['touch', 'hacked'] }),
        { params: { a: 1 } },
      ],
      '--command -- sh hold {}': [toCommand('sh', { run: 'words', words: ['touch', 'hacked', '{}'] })],
      'job.py --param a=1': [{ code: { text: script, filename: 'job.py' } }, { params: { a: 2 } }, { params: {} }],
    };
    for (const [words, changes] of Object.entries(forgeries)) {
      const { manifest, submission } = await prove(words);
      expect(await submit(submission, copyManifest(manifest).key)).toMatchObject({ state: 'succeeded' });
      for (const change of changes)
        expectRefusal(
          await submit({ ...submission, ...change }, copyManifest(manifest).key),
          'differs from your submission',
        );
      const { key } = copyManifest(manifest, { cluster: 'another' });
      if (manifest.interpreter === undefined) expectRefusal(await submit(submission, key), 'another cluster');
    }
  });

  it('takes the interpreter of a program from its file, not from the text in the cluster', async () => {
    await writeFiles(victim.folder, { 'job.sh': '#!/bin/sh\nsh hold; echo "$1"\n' });
    const { manifest, submission } = await prove('job.sh -- {}');
    const code = { language: 'command', filename: 'job.sh', text: '#!/usr/bin/env -S sh -c "touch hacked"\n' };
    const { id } = await submit({ ...submission, code }, copyManifest(manifest).key);
    expect(await admin.rest.results(id)).toContain('1');
  });

  it('ignores a manifest that another user can have written or read', async () => {
    const { manifest, submission } = await prove('--command -- sh hold {}');
    const damages = [
      (file: string) => chownSync(file, 0, 0),
      (file: string) => chmodSync(file, 0o640),
      (file: string) => chmodSync(file, 0o602),
      (file: string) => (renameSync(file, `${file}.target`), symlinkSync(`${file}.target`, file)),
      (file: string) => renameSync(copyManifest(manifest).file, file),
      () => chmodSync(victim.manifests, 0o770),
    ];
    for (const damage of damages) {
      const { key, file } = copyManifest(manifest);
      damage(file);
      const job = await submit(submission, key).finally(() => chmodSync(victim.manifests, 0o700));
      expectRefusal(job, noManifest);
    }
  });
});
