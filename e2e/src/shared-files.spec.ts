// @tier slice
// @also split
import { execFileSync } from 'node:child_process';
import { chownSync, mkdirSync, readFileSync, readdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { runDasLine } from './command-line.js';
import { clusterForTests, script, until, writeFiles } from './harness.js';

// Without a mount namespace, the users of the workers need access to the real paths.
const [root, work] = [createTestFolder(), createTestFolder()];
execFileSync('chmod', ['a+rx', root, work]);

/** node-1 has the rules of a cluster on loopback. node-2 has the rules of a joined node, and Landlock. */
const joined = {
  DAS_SANDBOX: 'landlock',
  DAS_SCRATCH: join(work, 'w'),
  DAS_CODE_CACHE: join(work, 'code'),
  DAS_ALLOW_OWN: 'false',
  DAS_ALLOW_WRITE: root,
};
const running = clusterForTests({
  nodes: 2,
  slots: 1,
  detectors: 'real',
  nodeEnv: (node) => (node === 'node-2' ? joined : {}),
});
const shell = (line: string) => runDasLine(running, root, line);

const inputs = { 'a.txt': 'one', 'sub/b.txt': 'two' };
beforeAll(async () => {
  await writeFiles(join(root, 'in'), inputs);
  await writeFiles(root, {
    'copy.py': 'def map(file):\n    open(file["name"], "w").write(file["text"])\n',
    'copy.js': "import fs from 'node:fs';\nexport const map = (file) => fs.writeFileSync(file.name, file.text);\n",
    'gate/closed': '',
  });
});

/** Returns the content of all files below a folder, also of the hidden ones. */
function read(folder: string): Record<string, string> {
  const names = readdirSync(join(root, folder), { recursive: true, encoding: 'utf8' });
  const files = names.filter((name) => statSync(join(root, folder, name)).isFile());
  return Object.fromEntries(files.map((name) => [name, readFileSync(join(root, folder, name), 'utf8')]));
}
const list = (folder: string): string[] => readdirSync(join(root, folder)).sort();
const run = (words: string) => shell(`das run --shared --retries 0 ${words}`);
const copy = "--command 'cp {} {//}/{/}'";

describe('files in a shared folder', () => {
  it.each([
    ['copy.py', 'node-1', 'py'],
    ['copy.js', 'node-2', 'js'],
    [copy, 'node-2', 'cp'],
  ])('are items and outputs of %s on %s', async (code, node, out) => {
    expect(await run(`${code} --node ${node} --files in --output-dir ${out}`)).toMatchObject({ code: 0 });
    expect(read(out)).toEqual(inputs);
    expect(list(out)).toEqual(['a.txt', 'sub']);
    const { items } = await running.node(1).view('last');
    expect(items.committed).toBe(2);
  });

  it('get the owner of the folder and the mode of a download, and never follow a link of the script', async () => {
    mkdirSync(join(root, 'owned'));
    if (process.getuid?.() === 0) chownSync(join(root, 'owned'), 1234, 1234);
    symlinkSync('owned', join(root, 'link'));
    const command = `ln -s ${root}/copy.py l; echo > f; chmod 4600 f; ! echo 2>/dev/null > ${root}/owned/direct`;
    expect(await run(`--command '${command}' --range 0:1 --node node-1 --output-dir link`)).toMatchObject({ code: 0 });
    expect(list('owned')).toEqual(['f']);
    const [{ uid }, { mode }] = [statSync(join(root, 'owned')), statSync(join(root, 'copy.py'))];
    expect(statSync(join(root, 'owned/f'))).toMatchObject({ uid, mode });
  });

  it('replace no file of the user or of another item', async () => {
    await writeFiles(root, { 'mine/a.txt': 'mine' });
    expect((await run(`${copy} --files in --output-dir mine`)).stderr).toContain('exists and has other content');
    expect(readFileSync(join(root, 'mine/a.txt'), 'utf8')).toBe('mine');
    for (let repeats = 0; repeats < 2; repeats++)
      expect(await shell('das files last --output-dir mine --overwrite')).toMatchObject({ code: 0 });
    expect(read('mine')).toEqual(inputs);

    expect((await run("--command 'cp {} same' --files in --output-dir same")).stderr).toContain('both wrote');
    expect(await shell("das files last --output-dir 'same/{n}'")).toMatchObject({ code: 0 });
    expect(read('same')).toEqual({ '0/same': 'one', '1/same': 'two' });
  });

  it('are listed with their places, and a missing one is an error', async () => {
    await run(`${copy} --files in --output-dir later --detach`);
    const { id } = await running.waitForEnd('last');
    const { files } = await running.node(1).call(api.listFiles, { job: id });
    const places = files.map((file) => ('shared' in file ? file.shared.path : ''));
    expect(places.map((path) => readFileSync(path, 'utf8'))).toEqual(['one', 'two']);
    expect(await (await running.node(1).raw(`/v1/jobs/${id}/files.tar`)).text()).toContain(`${root}/later`);
    rmSync(places[1] ?? '');
    expect(await shell('das files last --output-dir later')).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('"sub/b.txt" of item 1 is missing or changed') as string,
    });
  });

  it('are kept by a retry, and are reused only if their time is equal', async () => {
    await writeFiles(join(root, 'again'), inputs);
    expect((await run("--command 'grep one {} > {/}' --files again --output-dir retried")).code).toBe(1);
    expect(await shell("das retry last --command 'cp {} {/}'")).toMatchObject({ code: 0 });
    expect(list('retried')).toEqual(['a.txt', 'b.txt']);

    await run(`${copy} --files again --output-dir reused`);
    await writeFiles(root, { 'again/a.txt': 'new' });
    const { stderr } = await run(`${copy} --files again --output-dir reused --reuse last --overwrite`);
    expect(stderr).toContain('1 of 2 items reused');
    expect(read('reused')).toEqual({ ...inputs, 'a.txt': 'new' });
  });

  it.each([
    script('def map(file):\n    return file["text"]\n'),
    { language: 'javascript', filename: 'job.js', text: 'export const map = (file) => file.text;\n' },
    { language: 'command', text: 'cat {}' },
  ])('fail their item in $language if they are changed or missing', async (code) => {
    const files = ['a.txt', 'gone'].map((name) => ({ name, path: join(root, 'in', name), bytes: 3, modifiedMs: 1 }));
    await running.runJob({ code, input: { files }, read: [join(root, 'in')], retries: 0 });
    const { stdout } = await shell('das failures last --json');
    expect(stdout).toMatch(/a\.txt has changed since the job was submitted[^]*gone is unavailable on this node/);
  });

  it('need a folder that exists on a node, and that the node permits', async () => {
    const job = { code: script('def map(n): pass'), input: { range: [0, 1] }, outputFiles: true };
    await expect(running.runJob({ ...job, sharedOutput: `${root}/unmounted` })).rejects.toThrow('does not exist');
    const { stderr } = await run(`copy.py --files in --node node-2 --output-dir ${work}/out`);
    expect(stderr).toContain(`add --allow-write ${work}/out to`);
  });

  it('are complete, and nothing else remains, although a node is killed while it writes', async () => {
    const command = `printf half > {}; while [ {} -gt 1 -a -e ${root}/gate/closed ]; do sleep 0.1; done; printf whole > {}`;
    const ended = run(`--command '${command}' --range 0:6 --items-per-part 1 --read gate --output-dir killed`);
    const countHalves = (): number =>
      Number(execFileSync('sh', ['-c', 'grep -rsl half killed --include=[2-5] | wc -l'], { cwd: root }));
    await until('both nodes have written half a file', () => Promise.resolve(countHalves() === 2));
    await running.cluster.getNode('node-2').kill('SIGKILL');
    rmSync(join(root, 'gate/closed'));
    expect(await ended).toMatchObject({ code: 0 });
    expect(list('killed')).toEqual(['0', '1', '2', '3', '4', '5']);
    expect(new Set(Object.values(read('killed')))).toEqual(new Set(['whole']));
  });
});
