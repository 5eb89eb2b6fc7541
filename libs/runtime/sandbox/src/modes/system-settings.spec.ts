import { chmodSync, mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { listPublicSettings } from './system-settings.js';

function listShown(files: Record<string, string>, change?: (root: string) => void): string[] {
  const root = createTestFolder();
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true, mode: 0o755 });
    writeFileSync(join(root, name), text, { mode: 0o644 });
  }
  change?.(root);
  return listPublicSettings(root).map(({ path, link }) => relative(root, path) + (link === undefined ? '' : ' (link)'));
}

describe('the settings that scripts may read', () => {
  it('include unknown programs, with one entry for a folder that hides nothing', () => {
    const files = { 'fonts/conf.d/a.conf': '', 'tool.conf': '# password = example\n', mailcap: '' };
    const shown = listShown({ ...files, 'nsswitch.conf': 'passwd: files' });
    expect(shown).toEqual(['fonts', 'mailcap', 'nsswitch.conf', 'tool.conf']);
  });

  it.each(['passwd', 'group-', 'hostname', 'cron.d/job', 'ssh/ssh_config', 'nats-server.conf', 'a/site.key', 'a/.env'])(
    'exclude %s by its name',
    (name) => expect(listShown({ [name]: '' })).toEqual([]),
  );

  it.each([
    'proxy_password = hunter2',
    '  "apiKey": "abc"',
    'export DAS_TOKEN=abc',
    '  - DAS_TOKEN=abc',
    'Environment="DAS_GOSSIP_KEY=abc"',
    '{"user":"me","password":"hunter2"}',
    'url = https://me:hunter2@example.org',
    '\textraHeader = Authorization: Bearer abc',
    '-----BEGIN RSA PRIVATE KEY-----',
  ])('exclude a file with %j, but not its neighbours', (line) => {
    expect(listShown({ 'tool/a/one': `x\n${line}\n`, 'tool/a/two': '', 'tool/b/c': '' })).toEqual([
      'tool/a/two',
      'tool/b',
    ]);
  });

  it('exclude what not every user may read, and never follow a link', () => {
    const shown = listShown({ closed: '', 'folder/file': '' }, (root) => {
      chmodSync(join(root, 'closed'), 0o640);
      chmodSync(join(root, 'folder'), 0o750);
      symlinkSync('closed', join(root, 'other'));
    });
    expect(shown).toEqual(['other (link)']);
  });
});
