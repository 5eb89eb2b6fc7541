import { linkSync, mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { checkArchivedFiles, checkSentFiles } from './private-files.js';

describe('an environment file', () => {
  const home = realpathSync(createTestFolder());
  const app = join(home, 'app');
  const check = (name: string, named = [app]) => checkSentFiles([join(app, name)], { HOME: home }, '', { named });

  beforeAll(() => {
    mkdirSync(app);
    for (const name of ['prod.env', 'target.txt', 'example.env']) writeFileSync(join(app, name), 'WIDTH=5');
    symlinkSync('target.txt', join(app, '.env'));
    linkSync(join(app, 'prod.env'), join(app, 'twin.txt'));
    symlinkSync('prod.env', join(app, 'link.txt'));
  });

  it.each(['prod.env', 'target.txt', 'link.txt', 'twin.txt'])('is not sent with its folder as %s', (name) =>
    expect(check(name)).rejects.toThrow('is an environment file'),
  );

  it('is sent if the user names it, or if it is a template', async () => {
    await expect(check('prod.env', [app, join(app, 'prod.env')])).resolves.toBeUndefined();
    await expect(check('example.env')).resolves.toBeUndefined();
  });

  it('is refused in an archive, unless it belongs to an installed package', () => {
    expect(() => checkArchivedFiles('a.tgz', [{ path: 'conf/.env' }])).toThrow('conf/.env');
    expect(() => checkArchivedFiles('a.tgz', [{ path: 'node_modules/a/.env' }])).not.toThrow();
  });
});

describe('a file in the folder of a script', () => {
  function check(name: string, text: string): Promise<void> {
    const app = realpathSync(createTestFolder());
    writeFileSync(join(app, name), text);
    return checkSentFiles([join(app, name)], { HOME: createTestFolder() }, '', { named: [app], packages: new Set() });
  }

  it.each([
    ['.netrc', 'machine example.org login ann password hunter22'],
    ['_netrc', 'machine example.org login ann password hunter22'],
    ['.authinfo', 'machine example.org login ann password hunter22'],
    ['.pgpass.bak', '*:*:*:ann:hunter22'],
    ['config.json', '{ "auths": { "example.org": { "auth": "YW5uOmh1bnRlcjIy" } } }'],
  ])('is refused if it has logins: %s', (name, text) => expect(check(name, text)).rejects.toThrow('credentials'));

  it.each([
    ['netrc.py', 'import os'],
    ['routes.json', '{ "auth": "required" }'],
  ])('is sent if it has none: %s', (name, text) => expect(check(name, text)).resolves.toBeUndefined());
});
