import { mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { createSpec } from '../commands/run.js';
import type { ProcessIo } from '../process-io.js';
import { openFiles, openInput } from './input.js';
import { resolveProgram } from './program.js';

/** Creates a project whose links lead to the folder `place` of the home. */
function createProject(place: string): ProcessIo {
  const [home, cwd] = [createTestFolder(), createTestFolder()];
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
  '--param-json': (io) => createSpec({ io, options: { paramJson: 'data/package.json' } } as never),
  '--files': (io) => openFiles(['.'], io),
  '--input': (io) => openInput(['*/*.py'], undefined, io),
};

it.each(Object.entries(ways))('%s follows links, but not to keys', async (_, send) => {
  await send(createProject('.ssh-notes'));
  for (const place of ['.ssh', '.aws', 'other/.das/credentials'])
    await expect(send(createProject(place))).rejects.toThrow('is never sent');
});

it('the home folder is no package', () =>
  expect(resolveProgram(['job.js'], {}, createProject('.'))).rejects.toThrow('home folder is never sent'));

describe('a link in an input', () => {
  function send(target: string, io = createProject('notes')): Promise<unknown> {
    symlinkSync(target, join(io.cwd, 'photo.jpg'));
    return openFiles(['photo.jpg'], io);
  }

  it.each(['self', 'thread-self'])('does not reveal the variables in /proc/%s', (process) =>
    expect(send(`/proc/${process}/environ`)).rejects.toThrow('is never sent'),
  );

  it('does not reveal a key that is a link itself', async () => {
    const [io, key] = [createProject('.ssh'), join(createTestFolder(), 'key')];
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
