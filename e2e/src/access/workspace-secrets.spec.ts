// @tier release
// The variables and the key of a workspace job stay in its manifest, and only until the job has ended.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createId } from '@das/platform/basics';
import { needs } from '@das/testing/run';
import { connect } from '@nats-io/transport-node';
import { startProcess } from '../support/command-line.js';
import { until, waitForEnd, writeFiles } from '../support/harness.js';
import { OtlpReceiver } from '../support/otlp-receiver.js';
import { readFolder, tryRead } from './home-secrets.js';
import { Submitter, hold, spell } from './submitter.js';

needs('root');

const secret = createId();
const withSecret = `PLAIN=${spell(secret)} GIVEN=${spell(secret)}`;
const runAsRoot = async (...words: string[]): Promise<string> =>
  (await startProcess(words, '/', process.env).ended).stdout;

describe('a cluster that das run has started', () => {
  const user = new Submitter('true');
  const findFiles = (...texts: string[]) => runAsRoot('grep', '-rlaF', '-D', 'skip', texts.join('\n'), user.home);

  it('has neither the variables nor the key in its files, messages, traces or argument lists', async () => {
    const receiver = await OtlpReceiver.listen();
    const tracing = `OTEL_EXPORTER_OTLP_ENDPOINT=${receiver.url} OTEL_EXPORTER_OTLP_PROTOCOL=http/json OTEL_BSP_SCHEDULE_DELAY=200`;
    const das = `${withSecret} ${tracing} DAS_LOG_LEVEL=debug DAS_TRACE_DETAILS=true das`;
    await writeFiles(user.folder, { 'job.py': `import os\ndef map(n): return len(os.environ['PLAIN'])\n` });
    expect(await user.run(`${das} run --range 0:1 --command 'echo \${#PLAIN} {}'`)).toContain(`${secret.length}`);
    const { natsUrl, token, rest } = await user.stealToken();
    const nats = await connect({ servers: natsUrl, token });
    const messages: string[] = [];
    try {
      nats.subscribe('>', {
        callback: (_, one) => void messages.push(...[...(one.headers ?? [])].flat(2), one.string()),
      });
      await nats.flush();
      await user.run(`${das} run job.py --range 0:1 --env INLINE=${spell(secret)}`);
      const failed = await user.shell(`${das} exec --env GIVEN -- sh -c 'echo $GIVEN >&2; exit 7'`);
      expect(failed).toMatchObject({ code: 7 });
      const job = await user.run(`${das} run --detach --range 0:1 --env GIVEN --command '${hold}; echo $GIVEN {} >&2'`);
      await user.waitForFile('held');
      const { key } = await user.readManifest(job);
      const processes = readFolder('/proc', 'cmdline');
      const paths = (await runAsRoot('find', user.home)).trim().split('\n');
      const loot = await runAsRoot('python3', join(__dirname, 'unix_user.py'), 'read', ...paths);
      await user.run('touch go');
      await waitForEnd(rest, job);
      await until('the trace has arrived', async () => JSON.stringify(receiver.spans).includes(job));
      await user.run('das run job.py --range 0:1 --env PLAIN=');
      const telemetry = JSON.stringify([receiver.spans, receiver.logs]);
      const places = { processes, loot, telemetry, messages: messages.join(), files: await findFiles(secret, key) };
      expect(places.messages).toEqual(expect.stringContaining(job));
      expect(await findFiles(job)).toEqual(expect.stringContaining('postgres'));
      expect(
        Object.entries(places)
          .filter(([, text]) => text.includes(secret) || text.includes(key))
          .map(([place]) => place),
      ).toEqual([]);
      expect(places.files).toBe('');
    } finally {
      await Promise.all([nats.close(), receiver.close()]);
    }
  });

  it('erases the variables of a detached job after its end, without another command', async () => {
    await user.run(`rm -f go; ${withSecret} das run --detach --range 0:1 --command '${hold}; true {}'`);
    expect(await findFiles(secret)).toContain(user.manifests);
    await user.run('touch go');
    await until('the variables are erased', async () => (await findFiles(secret)) === '');
  });
});

/** Starts before the first manifest exists. Prints what it can read, and tries to plant files and to publish the manifests. */
const spy = `cd "$1"; touch spying; until [ -e held ]; do sleep 0.05; done
manifests="$2/.local/state/das/workspaces" worker=$(cat worker)
{
  cat spy.sh /proc/[0-9]*/{environ,cmdline} /proc/[0-9]*/root"$manifests"/* "$manifests"/* "$worker"/*
  for file in $(cat names); do cat "$manifests/$file"; chmod 644 "$manifests/$file"; ln "$manifests/$file" link; done
  for place in .local .local/state .local/state/das; do mv "$2/$place" "$2/moved"; done
  mkdir -p "$manifests"; chmod 777 "$manifests"; touch "$manifests/planted" "$worker/planted"
} > loot 2> /dev/null
echo done`;

describe.each(['bwrap', 'landlock'])('a job of the same user in the sandbox %s', (sandbox) => {
  const user = new Submitter(`DAS_SANDBOX=${sandbox} das up --nodes 1 --detach --home ~/elsewhere`);
  const das = 'das --home ~/elsewhere';
  afterEach(() => user.shell(`touch go held; ${das} down`));

  it('can neither read nor write a manifest, or the variables and the folder of a local worker', async () => {
    await writeFiles(user.folder, {
      'spy.sh': spy,
      'job.py': `import os
def map(n):
    os.system('echo $PLAIN > $DAS_WORKER_FOLDER/own; echo $DAS_WORKER_FOLDER > worker; ls ${user.manifests} > names; ${hold}')
    return os.listdir(os.environ['DAS_WORKER_FOLDER'])\n`,
    });
    const start = (folder: string) =>
      user.shell(`${das} run --sandbox --range 0:1 --write ${folder} spy.sh -- $PWD ~ {}`);
    if (sandbox === 'landlock')
      for (const folder of ['~', '~/.local/state', user.manifests])
        expect((await start(folder)).stderr).toMatch(/can hide|always hidden/);
    const spying = start(sandbox === 'bwrap' ? '~' : '$PWD');
    await user.waitForFile('spying');
    const running = user.shell(`${withSecret} ${das} run job.py --range 0:1`);
    expect(await spying).toMatchObject({ code: 0, stdout: expect.stringContaining('done') });
    await until('the client has replaced its manifest', async () =>
      readdirSync(user.manifests).some(
        (name) => !name.endsWith('.new') && tryRead(join(user.manifests, name)).includes('"job":'),
      ),
    );
    // The socket of the client has no content, and only the user can enter its folder.
    const names = ['', ...readdirSync(user.manifests)].filter((name) => !name.endsWith('.client'));
    const modes = new Set(names.map((name) => statSync(join(user.manifests, name)).mode & 0o777));
    await user.run('touch go');
    expect(await running).toMatchObject({ code: 0, stdout: expect.not.stringContaining('planted') });
    expect(modes).toEqual(new Set([0o600, 0o700]));
    const loot = tryRead(join(user.folder, 'loot')) + tryRead(join(user.folder, 'link'));
    expect(loot.includes('touch spying')).toBe(true);
    expect(loot.includes(secret)).toBe(false);
  });
});
