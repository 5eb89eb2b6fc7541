import { cpSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { planJob } from '../commands/run/plan-run.js';
import type { ProcessIo } from '../process-io.js';
import { openInput } from './input.js';
import { checkSentList, listFiles } from './list-files.js';
import { resolveProgram } from './program.js';

async function sendFiles(given: string[], io: ProcessIo) {
  const list = await listFiles(given, io, '--files');
  await checkSentList(list, io);
  return list;
}

/** Creates a project whose links lead to the folder `place` of the home. */
function createProject(place: string): ProcessIo {
  const home = createTestFolder();
  const cwd = createTestFolder();
  const target = join(home, place);
  mkdirSync(target, { recursive: true });
  for (const name of ['key.py', 'package.json']) writeFileSync(join(target, name), '{}');
  for (const link of ['data', 'node_modules/x']) {
    mkdirSync(dirname(join(cwd, link)), { recursive: true });
    symlinkSync(target, join(cwd, link));
  }
  writeFileSync(join(cwd, 'job.js'), "require('x')");
  writeFileSync(join(cwd, 'job.py'), '');
  return { cwd, env: { HOME: home } } as Partial<ProcessIo> as ProcessIo;
}

const ways: Record<string, (io: ProcessIo) => Promise<unknown>> = {
  'a script': (io) => resolveProgram(['data/key.py'], {}, io),
  'a folder': (io) => resolveProgram(['data'], {}, io),
  'a package': (io) => resolveProgram(['job.js'], {}, io),
  '--include of a script': (io) => resolveProgram(['job.py'], { include: ['data/key.py'] }, io),
  '--include of a command': (io) => resolveProgram([], { command: 'true', include: ['data'] }, io),
  '--param @FILE': (io) => planJob({ param: ['@data/package.json'] }, io),
  '--files': (io) => sendFiles(['.'], io),
  '--input': (io) => openInput(['*/*.py'], undefined, io),
};

it.each(Object.entries(ways))('%s follows links, but not to keys', async (_, send) => {
  await send(createProject('notes/.ssh-notes'));
  for (const place of ['.ssh', '.aws', 'other/.das/credentials'])
    await expect(send(createProject(place))).rejects.toThrow('is never sent');
});

describe('a hidden entry of the home', () => {
  it.each(['a package', '--files', '--input'])('is not sent through a link that %s finds', (way) =>
    expect(ways[way]!(createProject('.notes/profile'))).rejects.toThrow('is hidden in your home folder'),
  );

  it('is not sent through a link to a file', async () => {
    const io = createProject('notes');
    writeFileSync(join(io.env['HOME']!, '.notes_old'), '');
    symlinkSync('../.notes_old', join(io.cwd, 'data/photo.jpg'));
    await expect(sendFiles(['data'], io)).rejects.toThrow('is hidden in your home folder');
    await expect(resolveProgram(['data'], {}, io)).rejects.toThrow(/photo\.jpg/);
    await sendFiles([join(io.env['HOME']!, '.notes*')], io);
  });

  it.each(['a script', 'a folder', '--include of a script', '--include of a command'])(
    'is sent if %s names it',
    (way) => expect(ways[way]!(createProject('.ssh-notes'))).resolves.toBeDefined(),
  );

  it.each(['.nvm/versions/node/v24/lib', '.local/share/pnpm/store/links/x'])('is sent as a package in %s', (store) =>
    expect(ways['a package']!(createProject(`${store}/node_modules/x`))).resolves.toBeDefined(),
  );

  it.each(Object.entries(ways))('is sent by %s if it contains the project', async (_, send) => {
    const io = createProject('.work/library');
    const cwd = join(io.env['HOME']!, '.work/project');
    cpSync(io.cwd, cwd, { recursive: true });
    await expect(send({ ...io, cwd })).resolves.toBeDefined();
  });
});

it('a file of settings with a secret is sent with code only if --include names it', async () => {
  const io = createProject('notes');
  writeFileSync(join(io.cwd, 'data/app.yml'), 'password: sesame');
  writeFileSync(join(io.cwd, 'app.yml'), 'password: sesame');
  await expect(resolveProgram(['job.py'], { include: ['data'] }, io)).rejects.toThrow('can contain credentials');
  await resolveProgram(['job.py'], { include: ['app.yml'] }, io);
});

it('the home folder is no package', () =>
  expect(resolveProgram(['job.js'], {}, createProject('.'))).rejects.toThrow('home folder is never sent'));

describe('a link in an input', () => {
  function send(target: string, io = createProject('notes')): Promise<unknown> {
    symlinkSync(target, join(io.cwd, 'photo.jpg'));
    return sendFiles(['photo.jpg'], io);
  }

  it.each(['self', 'thread-self'])('does not reveal the variables in /proc/%s', (process) =>
    expect(send(`/proc/${process}/environ`)).rejects.toThrow('is never sent'),
  );

  it('does not reveal a key that is a link itself', async () => {
    const io = createProject('.ssh');
    const key = join(createTestFolder(), 'key');
    writeFileSync(key, '');
    symlinkSync(key, join(io.cwd, 'data/id'));
    await expect(send('data/id', io)).rejects.toThrow('is never sent');
  });

  it('does not reveal a key through a path that is too long to resolve', async () => {
    const io = createProject('.ssh');
    const deep = `${'d'.repeat(250)}/`.repeat(10);
    for (const folder of [io.cwd, join(io.cwd, 'down')]) {
      mkdirSync(join(folder, deep), { recursive: true });
      symlinkSync(deep, join(folder, 'down'));
    }
    symlinkSync(join(io.cwd, 'data'), join(io.cwd, 'down/down/keys'));
    const shorten = (): void => rmSync(join(io.cwd, 'down', 'd'.repeat(250)), { recursive: true });
    await expect(send('down/down/keys/key.py', io).finally(shorten)).rejects.toThrow('is never sent');
  });
});
