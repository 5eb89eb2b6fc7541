import fs from 'node:fs/promises';
import { checkUserName, findPostgresAccount } from './account.js';

afterEach(() => jest.restoreAllMocks());

it('explains that Postgres cannot run in a user namespace that has only root', async () => {
  const files: Record<string, string> = {
    '/etc/passwd': 'nobody:x:65534:65534::/:/bin/false\n',
    '/proc/self/uid_map': '         0       1000          1\n',
  };
  jest.spyOn(process as Required<typeof process>, 'getuid').mockReturnValue(0);
  jest.spyOn(fs, 'readFile').mockImplementation(async (path) => files[path as string]!);

  await expect(findPostgresAccount('/bin/true')).rejects.toThrow('this user namespace has no other user');
});

describe('checkUserName', () => {
  it('accepts a user with a name', () => {
    expect(() => checkUserName(() => ({ username: 'anna' }))).not.toThrow();
  });

  it('explains that Postgres needs a user with a name', () => {
    const fail = (): never => {
      throw new Error('uv_os_get_passwd returned ENOENT');
    };
    expect(() => checkUserName(fail)).toThrow(/Postgres needs a user with a name, but the user ID \d+ has none/);
  });
});
