// @tier release
import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { findProgram } from '@das/platform/basics';
import { startLine, type Ended } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { clusterForTests, until, writeFiles } from '../support/harness.js';
import { Minio } from './minio.js';

const files = 40;
/** Files of this size are stored as objects. Smaller ones are part of the items. */
const fileBytes = 100_000;
const note = (n: number): string => `note ${n} `.padEnd(fileBytes, 'x');
/** Each item reads its input file from the object storage and writes one output file. */
const createCopyScript = (gate: Gate): string => `import os, time

def map(file):
    if file["name"] != "0.txt":
        ${gate.wait}
    with open(file["path"]) as source, open(file["name"], "w") as out:
        out.write(source.read().upper())
`;

describe('a cluster with its objects in S3 storage', () => {
  needs('minio');
  let storage: Minio;
  let folder: string;
  beforeAll(async () => {
    storage = await Minio.start(findProgram('minio')!);
    folder = createTestFolder();
    const notes = Array.from({ length: files }, (_, n) => [`notes/${n}.txt`, note(n)]);
    await writeFiles(folder, Object.fromEntries(notes));
  });
  const running = clusterForTests(() => ({ nodes: 2, env: storage.env }));
  afterAll(() => storage?.stop());

  const das = (line: string): Promise<Ended> => startLine(running, folder, line).ended;

  it('completes a job with files although the storage is unavailable for some time, and runs other jobs meanwhile', async () => {
    using gate = new Gate();
    await writeFiles(folder, { 'copy.py': createCopyScript(gate) });
    const options = `--set items-per-part=1 --output-dir copies --read ${gate.folder}`;
    const copying = startLine(running, folder, `das run --sandbox copy.py --files notes ${options}`);
    const id = await until('das run prints the job', async () => /^job (j-\w+)$/m.exec(copying.stderr())?.[1]);
    const rest = running.node(2);
    await until('some items are done', async () => (await rest.view(id)).items.committed > 0);
    await storage.kill();
    gate.open();
    const other = await das("das run --command 'echo {}' --range 0:4");
    expect({ code: other.code, stdout: other.stdout }).toEqual({ code: 0, stdout: '0\n1\n2\n3\n' });
    await until('the job waits for its files', async () => {
      const { state, waiting } = await rest.view(id);
      return (state === 'running' && waiting?.code === 'files') || undefined;
    });
    await storage.restart();
    expect(await copying.ended).toMatchObject({ code: 0 });
    expect(await readdir(join(folder, 'copies'))).toHaveLength(files);
    for (let n = 0; n < files; n += 1)
      expect(await readFile(join(folder, `copies/${n}.txt`), 'utf8')).toBe(note(n).toUpperCase());
  });
});
