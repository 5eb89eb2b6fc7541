// A file service without a stream. The requests of all parts arrive in one turn, so no load changes its groups.
import childProcess from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { partIdSchema } from '@das/contracts';
import type { FileChange, FileRequest } from '@das/contracts/file-protocol';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { FileService } from '@das/file-service';
import { type WorkspaceManifest, ManifestFolder, readMachineFingerprint } from '@das/local-workspaces';
import { type Count, exactly } from './gate.js';

const node = 'lab-2';
const content = Buffer.from('x');

async function openService(home: string, folder: string, onQuestion: () => void): Promise<FileService> {
  fs.mkdirSync(folder);
  const manifest: WorkspaceManifest = {
    key: 'k',
    cluster: '',
    folder,
    code: { language: 'command', filename: 'command', digest: 'd' },
    params: {},
    grants: { include: [], variables: [] },
    place: await readMachineFingerprint(folder),
    variables: { HOME: home },
    umask: 0o022,
    limits: {},
  };
  const manifests = new ManifestFolder({ HOME: home });
  const clock = new FakeClock();
  (await manifests.create(manifest, clock))();
  const findNodes = async (attempts: unknown[]) => (onQuestion(), attempts.map(() => node));
  return FileService.open(manifest, { manifests, clock, findNodes, tokens: [], note: () => undefined });
}

async function runPart(service: FileService, folder: string, item: number): Promise<void> {
  const attempt = { generation: 1, part: partIdSchema.parse(`map:${item}-${item + 1}`), attempt: 1 };
  const ask = (request: FileRequest) => service.answer({ node, attempt, request });
  const path = join(folder, `${item}`);
  await ask({ ask: 'begin', changing: [], committed: [], paths: [path], inputs: [], folders: [folder] });
  const changes: FileChange[] = [
    { kind: 'expect', path },
    { kind: 'create', path, set: {}, attributes: [], bytes: 1, dataBytes: 1 },
  ];
  const pieces = [{ change: 1, offset: 0, content }];
  expect(await ask({ ask: 'end', step: 0, content, changes, pieces })).toEqual({ answer: 'done' });
}

/** Returns a function that reads the number of flushes of this process and of its helpers. */
async function watchFlushes(file: string): Promise<() => number> {
  const handle = await fs.promises.open(file, 'w');
  await handle.close();
  const spies = [
    jest.spyOn(fs, 'fsyncSync'),
    jest.spyOn(fs, 'fdatasync'),
    jest.spyOn(Object.getPrototypeOf(handle) as typeof handle, 'sync'),
  ];
  const { spawn } = childProcess;
  const addProbe = (word: string) =>
    word.endsWith('/replay.py') ? [join(__dirname, 'helper_probe.py'), file, word] : word;
  jest
    .spyOn(childProcess, 'spawn')
    .mockImplementation((program, words, options) => spawn(program, words.flatMap(addProbe), options));
  return () => spies.reduce((sum, { mock }) => sum + mock.calls.length, fs.statSync(file).size);
}

/** Returns the work of a warm service for parts that begin and end together, and create one file each. The caller restores the mocks. */
export async function countService(
  parts: number,
): Promise<Record<'HTTP request' | 'flush' | 'walk from the root', Count>> {
  const home = fs.realpathSync(createTestFolder());
  const folder = join(home, 'project');
  const onQuestion = jest.fn();
  const service = await openService(home, folder, onQuestion);
  try {
    const countFlushes = await watchFlushes(join(home, 'flushes'));
    await runPart(service, folder, parts);
    const earlier = countFlushes();
    const open = jest.spyOn(fs, 'openSync');
    onQuestion.mockClear();
    await Promise.all(Array.from({ length: parts }, (_, item) => runPart(service, folder, item)));
    return {
      'HTTP request': exactly(onQuestion.mock.calls.length),
      flush: exactly(countFlushes() - earlier),
      'walk from the root': exactly(open.mock.calls.filter(([path]) => path === '/').length),
    };
  } finally {
    await service.close();
  }
}
