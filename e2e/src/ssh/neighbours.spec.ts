// @tier release
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { JoinReply, NodeView } from '@das/contracts';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

const site = new SshSite({ servers: ['m2', 'm3'], sharing: ['m3'] });
const listPrograms = async (): Promise<string[]> =>
  (await site.getServer('m2').run('ls .cache/das/ssh/programs')).split('\n');
const listBuilds = async (): Promise<string[]> => (await listPrograms()).filter((name) => name.startsWith('das-'));

describe('two hosts with one home', () => {
  it('serve two laptops at the same time, from one copy of each program', async () => {
    const laptop = site.laptop;
    const m2 = site.getServer('m2');
    const m3 = site.getServer('m3');
    await site.addUser('amy');
    const held = new HeldItems([m2, m3]);
    const line = (name: string) =>
      `mkdir work; cd work; echo ${name} >name; das run -S 0/:,1/m2,1/m3 '${hold} cat name' ::: 1 2 3 4`;
    const jobs = Promise.all([laptop.shell(line('ada')), laptop.shell(line('amy'), 'amy')]);

    await until('each host runs an item of each laptop', async () => held.list().length === 4, 280_000);

    expect(await held.releaseUntil(jobs)).toMatchObject([{ stdout: 'ada\n'.repeat(4) }, { stdout: 'amy\n'.repeat(4) }]);
    // The laptop's own Node.js is tried first. If it needs a library that the host lacks, such as libatomic, a portable build follows.
    const others = (await listPrograms()).filter((name) => name !== `node-${process.version}-${process.arch}`);
    expect(others.join(' ')).toMatch(/^das-\S+ (node-\S+ )?python-\S+$/);
  }, 420_000);

  it('keep an old build as long as a node uses it', async () => {
    const { laptop } = site;
    const [old] = await listBuilds();
    const upgrade = `das down; mkdir -p new/libs new/node_modules/@swc; cd /home/.clone
      cp -r --parents package.json libs/launcher/binary-installer/lock.json $(sed s,^,dist/, dist/files) dist/files libs/*/*/python extensions/*/*/python libs/runtime/workers/nodejs libs/launcher/ssh/scripts ~/new
      cp -r --parents node_modules/acorn node_modules/cjs-module-lexer node_modules/@typescript/old/package.json node_modules/@typescript/old/lib/typescript.js ~/new
      echo '# newer' >>~/new/extensions/workspace/mount/python/mount.py`;
    await laptop.run(`${upgrade}; cd ~/work; node ~/new/dist/das.js node add 1/m2 1/m3`);
    expect(await listBuilds()).toEqual(expect.arrayContaining([old, expect.not.stringContaining(old!)]));
    expect(await laptop.run('cd work; das run -S 0/:,1/m2 cat ::: name', 'amy')).toBe('amy');

    await laptop.run('das node remove m2; das node remove m3', 'amy');

    expect(await listBuilds()).toEqual([expect.not.stringContaining(old!)]);
    expect(await laptop.run('cd work; das run -S 0/: cat ::: name')).toBe('ada');
  }, 300_000);

  it('join again after their files were deleted', async () => {
    await site.laptop.run('das down');
    await site.getServer('m2').run('rm -r .cache/das/ssh/nodes');

    expect(await site.laptop.run('das node add 1/m2')).toBe('m2: 1 slot, for all jobs');
  }, 300_000);
});

describe('a hostile server', () => {
  it('reaches only the bus and the API, and gets the credential of a reserved worker', async () => {
    const laptop = site.laptop;
    const m2 = site.getServer('m2');
    const run = (line: string) => laptop.shell(`cd work; ssh-agent ${line}`, 'amy');
    await laptop.run("printf ' ForwardAgent yes\\n RemoteForward 9000 127.0.0.1:8062\\n' >>.ssh/config", 'amy');
    expect(await run('das run -S 0/:,1/eve@m2 true ::: 1')).toMatchObject({ code: 0 });
    const script = readFileSync(join(__dirname, 'hostile-node.mjs'), 'utf8');
    await m2.run(
      `cat >$(echo .cache/das/ssh/programs/das-*)/libs/launcher/ssh/scripts/attach.mjs <<'E'\n${script}\nE`,
      'eve',
    );

    laptop.signal('SIGKILL', /^ssh /, 'amy');

    const text = await until(
      'the server has tried',
      async () => (await m2.shell('cat outcomes.json', 'eve')).stdout || false,
    );
    const { enrolment, ...outcomes } = JSON.parse(text) as { enrolment: string };
    expect(outcomes).toEqual({
      agent: '',
      addresses: ['', '', ''],
      api: expect.stringMatching(/^HTTP\/1.1 40[01] /),
      bus: expect.not.stringContaining('PONG'),
    });
    expect((JSON.parse(enrolment) as JoinReply).credential).toMatchObject({ name: 'm2', role: 'worker' });
    const { nodes } = JSON.parse((await run('das nodes --json')).stdout) as { nodes: NodeView[] };
    expect(nodes.find(({ name }) => name === 'm2')).toMatchObject({ isReserved: true });
    expect(await m2.run('ss -Hltn | grep :9000 || true', 'root')).toBe('');
    const status = await until('it is ready', async () => /.*hidden/.exec((await run('das status')).stdout)?.[0]);
    expect(status).not.toContain('\u001b');
  }, 300_000);
});
