import type { JobView } from '@das/contracts';
import { formatSandboxHint } from './sandbox-hint.js';

const formatFor = (code: string, message: string, more: object = { traceback: message }): string =>
  formatSandboxHint({ items: { failed: 1 }, failure: { code, message, ...more } } as JobView).join('\n');

describe('the hint for a failed sandbox job', () => {
  const missing = "ModuleNotFoundError: No module named 'numpy.linalg'";

  it.each(['SCRIPT_IMPORT', 'ITEM_RAISED'])('leads to requirements.txt if a Python script lacks a module: %s', (code) =>
    expect(formatFor(code, missing)).toContain('the package that provides numpy into a file requirements.txt'),
  );

  it('does not offer that file for a command, for which no node installs it', () =>
    expect(formatFor('COMMAND_FAILED', missing)).not.toContain('requirements.txt'));

  it.each(["ENOENT: no such file or directory, open '/data/a'", "OSError: [Errno 30] Read-only file system: '/usr/a'"])(
    'names --write for an absolute path: %s',
    (message) => expect(formatFor('ITEM_RAISED', message)).toContain('--write FOLDER'),
  );

  it('does not offer the network to a job that has it', () => {
    const failure = { code: 'ITEM_RAISED', message: 'HTTP 429', traceback: 'at call' };
    const [hint] = formatSandboxHint({ items: { failed: 1 }, failure, network: true } as JobView);
    expect(hint).toMatch(/--env NAME for a variable$/);
  });

  it.each([
    [true, '/run/db.sock', 'install bubblewrap'],
    [false, '/run/db.sock', 'install bubblewrap'],
    [false, '::1:80', '--network'],
  ])('explains a socket that Landlock refuses (network: %s, %s)', (network, address, remedy) => {
    const failure = { code: 'ITEM_RAISED', message: `connect EAFNOSUPPORT ${address}`, traceback: 'at call' };
    expect(formatSandboxHint({ items: { failed: 1 }, failure, network } as JobView).join()).toContain(remedy);
  });

  it('is absent for a result that is too large', () =>
    expect(formatFor('ITEM_RAISED', 'the result has 400000002 bytes', {})).toBe(''));

  it('names the options for files, environment variables and the network otherwise', () =>
    expect(formatFor('ITEM_RAISED', 'KeyError: 1')).toMatch(/--include FILE.*--env NAME.*--network/));
});
