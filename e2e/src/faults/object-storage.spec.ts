import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { findProgram } from '@das/platform/basics';
import { startLine, type Ended } from '../command-line.js';
import { clusterForTests, until, writeFiles } from '../harness.js';
import { Minio } from './minio.js';

const files = 40;
/** Files of this size are stored as objects. Smaller ones are part of the items. */
const fileBytes = 100_000;
const note = (n: number): string => `note ${n} `.padEnd(fileBytes, 'x');
/** Each item reads its input file from the object storage and writes one output file. */
const copy = `import time

def map(file):
    time.sleep(0.1)
    with open(file["path"]) as source, open(file["name"], "w") as out:
        out.write(source.read().upper())
`;

const minio = findProgram('minio');
if (minio === undefined) process.stdout.write('the tests with S3 storage are skipped: the program minio is missing\n');
const withMinio = minio === undefined ? describe.skip : describe;

withMinio('a cluster with its objects in S3 storage', () => {
  let storage: Minio;
  let folder: string;
  beforeAll(async () => {
    storage = await Minio.start(minio!);
    folder = createTestFolder();
    const notes = Array.from({ length: files }, (_, n) => [`notes/${n}.txt`, note(n)]);
    await writeFiles(folder, { 'copy.py': copy, ...Object.fromEntries(notes) });
  });
  const running = clusterForTests(() => ({ nodes: 2, env: storage.env }));
  afterAll(() => storage?.stop());

  const das = (line: string): Promise<Ended> => startLine(running, folder, line).ended;

  it('completes a job with files although the storage is unavailable for some time, and runs other jobs meanwhile', async () => {
    const copied = das('das run copy.py --files notes --items-per-part 1 --output-dir copies --name copies');
    const rest = running.node(2);
    await until('some items are done', async () => {
      const { name, items } = await rest.view('last');
      return (name === 'copies' && items.committed > 2) || undefined;
    });
    const { id } = await rest.view('last');
    await storage.kill();
    const other = await das("das run --command 'echo {}' --range 0:4");
    expect([other.code, other.stdout]).toEqual([0, '0\n1\n2\n3\n']);
    await until('the job waits for its files', async () => {
      const { state, waiting } = await rest.view(id);
      return (state === 'running' && waiting?.code === 'files') || undefined;
    });
    await storage.restart();
    expect(await copied).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'copies'))).toHaveLength(files);
    for (let n = 0; n < files; n += 1)
      expect(await readFile(join(folder, `copies/${n}.txt`), 'utf8')).toBe(note(n).toUpperCase());
  });
});
