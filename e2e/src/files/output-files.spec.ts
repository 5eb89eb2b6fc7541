// @tier ci
import { createHash } from 'node:crypto';
import { mkdir, readFile, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { type OutputFile, api } from '@das/contracts';
import { type Ended, readJobId, runDas } from '../support/command-line.js';
import { clusterForTests, shared, writeFiles } from '../support/harness.js';
import { requestOverBus } from '../support/bus-requests.js';

const scripts: Readonly<Record<string, string>> = {
  'compress.py': `import lzma

def map(file):
    with lzma.open(file["name"] + ".xz", "wt") as out:
        out.write(file["text"])
`,
  'sizes.js': `import { writeFileSync } from 'node:fs';
export const map = (n) => writeFileSync('data.bin', Buffer.alloc(n * 700_000, String(n)));
`,
  // This script tries to make the node return files of the machine, such as /etc/passwd, as output. It continues to try after an item has
  // ended. For item 3, it makes its worker exit.
  'hostile.py': `import os, threading

def replace_again_and_again():
    while True:
        try:
            os.rename("folder", "old"); os.symlink("/etc", "folder"); os.unlink("folder"); os.rename("old", "folder")
        except OSError:
            pass

def map(n):
    if n == 3:
        os._exit(1)
    open("stays", "w").write("mine")
    os.mkdir("folder")
    open("folder/passwd", "w").write("mine")
    os.symlink("/etc/passwd", "link")
    os.symlink("/etc", "links")
    os.mkfifo("pipe")
    threading.Thread(target=replace_again_and_again, daemon=True).start()
`,
};

describe('the files that a script writes', () => {
  const folder = createTestFolder();
  const running = clusterForTests(shared.sandbox);
  beforeAll(() => writeFiles(folder, scripts));

  const das = (...args: readonly string[]): Promise<Ended> => runDas(running, folder, ...args);
  /** Runs a command that must succeed, and returns the ID of its job. */
  const succeed = async (...args: readonly string[]): Promise<string> => {
    const ended = await das(...args);
    expect(ended.code).toBe(0);
    return readJobId(ended);
  };
  const list = async (path: string): Promise<string[]> => {
    const entries = await readdir(join(folder, path), { recursive: true, withFileTypes: true });
    const files = entries.filter((entry) => entry.isFile());
    return files.map((entry) => join(entry.parentPath, entry.name).slice(join(folder, path).length + 1)).sort();
  };

  it('appear in the same folders as the input files', async () => {
    await mkdir(join(folder, 'notes/2024'), { recursive: true });
    await writeFile(join(folder, 'notes/a.txt'), 'alpha\n');
    await writeFile(join(folder, 'notes/2024/b.txt'), 'beta\n');
    const { code, stdout, stderr } = await das('run', 'compress.py', '--files', 'notes', '--output-dir', 'packed');
    expect({ code, stdout, stderr }).toEqual({
      code: 0,
      stdout: '',
      stderr: expect.stringContaining('2 files in packed'),
    });
    expect(await list('packed')).toEqual(['2024/b.txt.xz', 'a.txt.xz']);
  });

  it('have the same bytes on every node, as files, by range and as an archive', async () => {
    const job = await succeed('run', 'sizes.js', '--range', '0:4', '--output-dir', 'sizes/{#}');
    expect(await list('sizes')).toEqual(['1/data.bin', '2/data.bin', '3/data.bin', '4/data.bin']);
    const { files } = await running.node(2).call(api.listFiles, { job });
    expect(files).toHaveLength(4);
    for (const { item, sha256, bytes } of files as OutputFile[]) {
      const content = await readFile(join(folder, `sizes/${Number(item) + 1}/data.bin`));
      expect({ contentLength: content.length, digest: createHash('sha256').update(content).digest('hex') }).toEqual({
        contentLength: bytes,
        digest: sha256,
      });
    }
    const range = { headers: { range: 'bytes=1399998-' } };
    const rest = await running.node(2).raw(`/v1/jobs/${job}/files/data.bin?item=2`, range);
    expect(rest.status).toBe(206);
    expect(await rest.text()).toBe('22');
    const archive = await running.node(2).raw(`/v1/jobs/${job}/files.tar`);
    expect((await archive.arrayBuffer()).byteLength).toBeGreaterThan(6 * 700_000);
  });

  it('stay in the cluster if two items wrote the same path', async () => {
    const { code, stderr } = await das(
      'run',
      '--command',
      'echo {} > same.txt',
      '--range',
      '0:3',
      '--output-dir',
      'same',
    );
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: expect.stringMatching(/das files j-\w+ --output-dir 'same\/\{#\}'/),
    });
    const job = readJobId({ stderr });
    await expect(stat(join(folder, 'same'))).rejects.toThrow('ENOENT');
    expect((await das('files', job, '--output-dir', 'same/{#}')).code).toBe(0);
    expect(await list('same')).toEqual(['1/same.txt', '2/same.txt', '3/same.txt']);
    // The name of a file does not determine its type, so that no browser runs it.
    const { headers } = await running.node(1).raw(`/v1/jobs/${job}/files/same.txt?item=0`);
    expect(headers.get('content-type')).toBe('application/octet-stream');
  });

  it('are in a pack if they are small, also for a job that reuses them', async () => {
    const run = [
      'run',
      '--command',
      'echo file {} > {}.txt; touch {}.nil',
      '--range',
      '0:3',
      '--set',
      'items-per-part=3',
    ];
    const id = await succeed(...run, '--output-dir', 'small');
    const job = await succeed(...run, '--resume', '--output-dir', 'reused');
    expect((await das('job', 'delete', id, '--yes')).code).toBe(0);
    expect(await readFile(join(folder, 'reused/2.txt'), 'utf8')).toBe('file 2\n');
    const node = running.node(2);
    const { sha256, bytes, pack } = (await node.call(api.listFiles, { job })).files[3] as OutputFile;
    const packed = `/v1/objects/${pack?.object}/${sha256}?bytes=${bytes}&offset=`;
    const read = async (path: string, headers = {}) => (await node.raw(path, { headers })).text();
    expect(await read(`${packed}7`)).toBe('file 1\n');
    expect((await node.raw(`${packed}8`)).status).toBe(422);
    expect(await read(`/v1/jobs/${job}/files/1.txt`, { range: 'bytes=2-5' })).toBe('le 1');
    expect(await read(`/v1/jobs/${job}/files/1.nil`)).toBe('');
    expect(await read(`/v1/jobs/${job}/files.tar`)).toMatch(/0\.nil.*file 0\n.*file 1\n.*file 2\n/s);
  });

  it('replace files of the user only with --overwrite', async () => {
    await writeFiles(folder, { 'own/0.txt': 'mine' });
    const { code, stderr } = await das(
      'run',
      '--command',
      'echo new > {}.txt',
      '--range',
      '0:1',
      '--output-dir',
      'own',
    );
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: expect.stringMatching(/das files j-\w+ --output-dir own --overwrite/),
    });
    expect((await das('files', readJobId({ stderr }), '--output-dir', 'own', '--overwrite')).code).toBe(0);
    expect(await readFile(join(folder, 'own/0.txt'), 'utf8')).toBe('new\n');
  });

  it('are deleted with their job, after its retries', async () => {
    const id = await succeed('run', '--command', 'echo new > {}.txt', '--range', '0:1', '--output-dir', 'deleted');
    const retry = await succeed('retry', id, '--all', '--output-dir', 'deleted', '--overwrite');
    const { code, stderr } = await das('job', 'delete', id, '--yes');
    expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringContaining(`das job delete ${retry}`) });
    expect((await requestOverBus(running, 'jobs.delete', { job: retry })).json()).toEqual({ deleted: retry });
    expect((await das('job', 'delete', id, '--yes')).code).toBe(0);
    expect((await running.node(2).raw(`/v1/jobs/${id}/files`)).status).toBe(404);
  });

  it('do not include anything that a script links to, and are kept if another item ends the worker', async () => {
    const args = ['--range', '0:6', '--tolerate', '1', '--retries', '1', '--output-dir', 'hostile/{#}'];
    expect((await das('run', 'hostile.py', ...args)).code).toBe(0);
    const names = await list('hostile');
    // A file is skipped if its folder is being renamed.
    const others = names.filter((name) => !/^[12356]\/(folder|old)\/passwd$/.test(name));
    expect(others).toEqual([1, 2, 3, 5, 6].map((number) => `${number}/stays`));
    for (const name of names) expect(await readFile(join(folder, 'hostile', name), 'utf8')).toBe('mine');
  });

  it('fail only the item whose files exceed the limit', async () => {
    const write = 'bytes=1; [ {} != 3 ] || bytes=900000; head -c $bytes /dev/zero > {}.bin';
    const args = ['--range', '0:4', '--set', 'items-per-part=4', '--retries', '1', '--tolerate', '1'];
    const limited = [...args, '--limit', 'output-size=800K', '--output-dir', 'limited'];
    const job = await succeed('run', '--command', write, ...limited);
    expect(await list('limited')).toEqual(['0.bin', '1.bin', '2.bin']);
    expect((await das('failures', job)).stdout).toContain(
      'item 4: wrote files of more than 800 KiB (raise --limit output-size)',
    );
  });
});
