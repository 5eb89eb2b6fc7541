import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { fileExtentBytes } from '@das/contracts/file-protocol';
import { secretBackupMark } from '@das/kernel';
import { isCredentialFile } from '@das/private-files';
import { ServedHome } from '../testing/served-home.js';

let home: ServedHome;
beforeEach(async () => {
  home = new ServedHome();
  home.write({ 'p/a.txt': 'hello', 'p/.env': 'TOKEN=secret', '.ssh/id': 'secret', 'diary/a.txt': 'secret' });
  await home.open();
});
afterEach(() => (jest.restoreAllMocks(), home.service.close()));

const list = async (path: string, from = 0) => home.ask({ ask: 'list', path: home.at(path), from });

describe('a node', () => {
  it('reads a work file in extents, and never more of a huge one', async () => {
    fs.truncateSync(home.at('p/a.txt'), 100 * 2 ** 30);
    expect(await home.stat('p/a.txt')).toMatchObject({ zone: 'work', entry: { kind: 'file', bytes: 100 * 2 ** 30 } });
    expect(await home.read('p/a.txt')).toBe('hello'.padEnd(fileExtentBytes, '\0'));
    expect(await home.read('p/a.txt', { extent: Number.MAX_SAFE_INTEGER })).toBe('');
    const extent = { path: home.at('p/a.txt'), version: await home.getVersion('p/a.txt'), extent: 1 };
    const reply = await home.ask({ ask: 'read', extents: Array.from({ length: 256 }, () => extent) });
    expect(reply.answer === 'read' && reply.extents.filter(({ content }) => content)).toHaveLength(4);
  });

  it('is refused a file that has changed, unless it is a cache', async () => {
    home.write({ 'p/__pycache__/a.pyc': 'old' });
    const versions = [await home.getVersion('p/a.txt'), await home.getVersion('p/__pycache__/a.pyc')];
    home.write({ 'p/a.txt': 'changed', 'p/__pycache__/a.pyc': 'changed' });
    expect(await home.read('p/a.txt', { version: versions[0] })).toBe('refused: changed');
    expect(await home.read('p/__pycache__/a.pyc', { version: versions[1] })).toBe('ENOENT');
  });

  it('gets the same version from the next service, but not from that of another user', async () => {
    const version = await home.getVersion('p/a.txt');
    await home.open();
    expect(await home.getVersion('p/a.txt')).toBe(version);
    fs.rmSync(home.manifests.path, { recursive: true });
    await home.open();
    expect(await home.getVersion('p/a.txt')).not.toBe(version);
  });

  it('learns the truth about private paths, but not their content', async () => {
    expect(await home.stat('diary/a.txt')).toMatchObject({ zone: 'private', entry: { bytes: 6 } });
    expect(await home.stat('.netrc')).toMatchObject({ zone: 'private', error: 'ENOENT' });
    expect(await list('missing')).toEqual({ answer: 'list', names: [], error: 'ENOENT' });
    expect(await list('diary')).toMatchObject({ answer: 'refused', refusal: { kind: 'read', path: home.at('diary') } });
  });

  it('reads the system, and can use new names in /tmp', async () =>
    expect(
      await home.ask({ ask: 'stat', paths: ['/', '/usr/bin/env', '/usr/das-free', '/tmp/das-free/a'] }),
    ).toMatchObject({
      facts: [
        { zone: 'readable', entry: { kind: 'folder' } },
        { zone: 'software', entry: {} },
        { zone: 'software', error: 'ENOENT' },
        { zone: 'work', error: 'ENOENT' },
      ],
    }));

  it('lists all names of a work folder in their real order, also those that are not UTF-8', async () => {
    fs.writeFileSync(Buffer.concat([Buffer.from(home.at('p/')), Buffer.of(0xe9)]), 'latin');
    const order = execFileSync('ls', ['-AU', home.at('p')], { encoding: 'latin1' }).replace('\xe9', '\udce9');
    expect(order).toContain('\udce9');
    expect(await list('p')).toMatchObject({
      names: order
        .trim()
        .split('\n')
        .map((name) => ({ name })),
    });
    expect(await home.read('p/\udce9')).toBe('latin');
  });

  it('keeps the access time of a file that it only searches for secrets', async () => {
    fs.utimesSync(home.at('p/.env'), 5, 5);
    await home.read('p/.env');
    expect(await home.stat('p/.env')).toMatchObject({ entry: { accessedNs: '5000000000' } });
  });

  it('misses no name if a file is deleted between two pages', async () => {
    home.write(Object.fromEntries(Array.from({ length: 257 }, (_, at) => [`p/d/${1000 + at}`, ''])));
    expect(await list('p/d')).toMatchObject({ next: 256 });
    const order = execFileSync('ls', ['-U', home.at('p/d')], { encoding: 'utf8' }).split('\n');
    fs.rmSync(home.at(`p/d/${order[0]}`));
    expect(await list('p/d', 256)).toMatchObject({ names: [{ name: order[256] }] });
  });
});

describe('a hostile node', () => {
  it('reads no keys and manifests, also if the home is included', async () => {
    home.write({ 'p/dotfiles/config': 'secret', '.ssh/config': '-> p/dotfiles/config', '.config/das': '-> diary' });
    fs.linkSync(home.at('.ssh/id'), home.at('p/hard'));
    await home.open({ grants: { include: [`${home.path}:rw`], variables: [] } });
    const paths = ['.ssh', '.ssh/id', '.ssh/missing', 'p/hard', 'p/dotfiles/config', '.config/das', 'diary/a.txt'];
    for (const path of [...paths, '.local/state/das/workspaces/salt', '\udc2essh/id'])
      expect({ path, content: await home.read(path) }).toEqual({ path, content: 'refused: read' });
    expect(await list('.ssh')).toMatchObject({ answer: 'refused' });
  });

  it('cannot spell a path in a second way', async () => {
    const paths = ['/p/../.ssh/id', '/p//a.txt', '/p/\udcc3\udca9', '/p/a'.repeat(100)].map((path) => home.path + path);
    expect(await home.ask({ ask: 'stat', paths })).toEqual({
      answer: 'stat',
      facts: paths.map(() => ({ zone: 'hidden' })),
    });
  });

  it('reads no secret of the project, and nothing through a link', async () => {
    home.write({
      'p/id': `-----BEGIN RSA PRIVATE KEY-----\n`.padEnd(2 * fileExtentBytes, 'A'),
      'p/link': '-> p/.env',
      'p/out': '-> diary',
    });
    expect(await home.read('p/.env')).toBe('refused: read');
    expect(await home.read('p/id', { extent: 1 })).toBe('refused: read');
    expect(await home.stat('p/link')).toMatchObject({ entry: { kind: 'link', target: home.at('p/.env') } });
    expect(await home.read('p/link', { version: await home.getVersion('p/.env') })).toBe('refused: changed');
    expect(await home.read('p/link')).toBe('refused: unsupported');
    expect(await home.read('p/out/a.txt', { version: await home.getVersion('diary/a.txt') })).toBe('refused: changed');
    expect(await list('p/out')).toEqual({ answer: 'list', names: [], error: 'ENOTDIR' });
  });

  it.each([100, 2 * fileExtentBytes])('gives no backup of %d bytes to a remote node or to a sandbox', async (bytes) => {
    fs.writeFileSync(home.at('p/monday'), secretBackupMark.padEnd(bytes, 'A'), 'latin1');
    expect(await home.read('p/monday')).toBe('refused: read');
    expect(isCredentialFile(home.at('p/monday'))).toBe(true);
  });

  it.each([
    ['p/d', 'diary', 'public'],
    ['p/d/a.txt', 'diary/a.txt', 'refused: changed'],
  ])('gains nothing if %s becomes a link after the decision', async (swapped, target, expected) => {
    home.write({ 'p/d/a.txt': 'public' });
    const version = await home.getVersion('p/d/a.txt');
    const { lstatSync } = fs;
    jest.spyOn(fs, 'lstatSync').mockImplementationOnce(((path: Buffer, options: object) => {
      const stats = lstatSync(path, options);
      fs.renameSync(home.at(swapped), home.at('p/old'));
      fs.symlinkSync(home.at(target), home.at(swapped));
      return stats;
    }) as typeof lstatSync);
    expect(await home.read('p/d/a.txt', { version })).toBe(expected);
    expect(fs.readFileSync(home.at('p/d/a.txt'), 'utf8')).toBe('secret');
  });

  it('cannot make the service wait for a pipe', async () => {
    execFileSync('mkfifo', [home.at('p/pipe')]);
    expect(await home.read('p/pipe')).toBe('refused: unsupported');
    expect(await list('p/pipe')).toMatchObject({ error: 'ENOTDIR' });
  });
});
