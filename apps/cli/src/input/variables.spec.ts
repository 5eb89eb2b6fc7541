import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readVariables } from './variables.js';

const io = { cwd: createTestFolder(), env: { SHELL_KEY: 'from shell' } };

async function read(text: string, ...env: string[]) {
  await writeFile(join(io.cwd, '.env'), text);
  return readVariables({ env: ['@.env', ...env] }, io);
}

describe('the variables of --env', () => {
  it('take values from the shell, and later values win', async () =>
    expect(await read('A=1\nB=2', 'B=x=y', 'C=', 'SHELL_KEY')).toEqual({
      A: '1',
      B: 'x=y',
      C: '',
      SHELL_KEY: 'from shell',
    }));

  it('read comments, quotes and values of several lines', async () => {
    const text = `# note\n\nexport A = a#b # note\r\nB="x\\n\\"y\\" # z" # note\nC='one\n\\two'\nD=\nE= # note\nSHELL_KEY\n`;
    expect(await read(text)).toEqual({
      A: 'a#b',
      B: 'x\n"y" # z',
      C: 'one\n\\two',
      D: '',
      E: '',
      SHELL_KEY: 'from shell',
    });
  });

  it.each([
    ['A=1\nsk-secret\n', [], 'line 2 of .env is not valid'],
    ['A="secret\n', [], 'line 1 of .env is not valid'],
    ['DAS_TOKEN=secret', [], '--env @.env has a name that is not permitted'],
    ['', ['sk-secret'], '--env has a name that is not permitted'],
    ['', ['CUDA_VISIBLE_DEVICES=0'], '--env has a name that is not permitted'],
    ['', ['MISSING'], 'the variable MISSING is not set'],
  ])('refuse %j %j without showing a secret', (text, env, message) =>
    expect(read(text, ...env)).rejects.toMatchObject({ message }),
  );
});
