// @tier ci
// @needs system-python
import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { FakeClock } from '@das/testing';
import { needs } from '@das/testing/run';
import { findPython, describeLaunchError } from './find-python.js';

describe('findPython', () => {
  needs('python');
  const clock = new FakeClock();
  let folder: string;
  beforeEach(async () => {
    folder = createTestFolder();
    await chmod(folder, 0o755);
  });
  afterEach(async () => {
    expect(clock.pending).toBe(0);
  });
  const script = async (name: string, text: string): Promise<string> => {
    const path = join(folder, name);
    await writeFile(path, `#!/bin/sh\n${text}\n`, { mode: 0o755 });
    return path;
  };

  it('returns the interpreter that a script on the path selects', async () => {
    await script('python3', 'exec /usr/bin/python3 "$@"');
    const found = await findPython({ chosen: undefined, path: folder, uid: undefined, clock });
    expect(found).toEqual({
      path: '/usr/bin/python3',
      version: expect.stringMatching(/^3\.\d+\.\d+$/),
      prefixes: ['/usr'],
    });
  });

  it('tries the next interpreter if one is broken', async () => {
    await script('python3', 'exit 1');
    const { path } = await findPython({ chosen: undefined, path: folder, uid: undefined, clock });
    expect(path).toBe('/usr/bin/python3');
  });

  it('tries only the configured interpreter, and reports its problem', async () => {
    const find = (chosen: string): Promise<unknown> => findPython({ chosen, path: '/usr/bin', uid: undefined, clock });
    await expect(find(join(folder, 'none'))).rejects.toThrow(/none: not found/);
    await expect(find(await script('old', 'echo /usr/bin/python3; echo 3.8.1'))).rejects.toThrow(
      /old: is Python 3\.8\.1/,
    );
    await expect(find(await script('bad', 'exit 3'))).rejects.toMatchObject({
      code: 'EXECUTION_NO_PYTHON',
      message: expect.stringContaining('bad: exit code 3'),
      hint: expect.stringContaining('DAS_PYTHON'),
    });
  });

  it.each([
    ['EACCES', 'cannot be accessed'],
    ['EPERM', 'start it as a non-root user'],
    ['ENOENT', 'not found'],
    ['ENOMEM', 'spawn ENOMEM'],
  ])('explains an error of the system: %s', (code, words) => {
    expect(describeLaunchError(Object.assign(new Error(`spawn ${code}`), { code }))).toContain(words);
  });
});
