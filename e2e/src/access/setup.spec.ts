// @tier ci
import { mkdir, readFile, readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runAtHome } from './homes.js';

const folder = createTestFolder();
const setUp = (...words: string[]) => runAtHome(join(folder, 'home'), ['cluster', 'setup', ...words], folder, {});
const read = (path: string) => readFile(join(folder, path), 'utf8');

async function listFiles(root: string) {
  const names = (await readdir(join(folder, root), { recursive: true })).sort();
  const all = await Promise.all(names.map(async (name) => ({ name, facts: await stat(join(folder, root, name)) })));
  return all
    .filter(({ facts }) => facts.isFile())
    .map(({ name, facts: { mode, mtimeMs } }) => ({ name, mode, mtimeMs }));
}

/** Returns the public key and the JWT of the cluster's account in a NATS configuration. */
const findAccount = (text: string) => /resolver_preload \{ (\w+): "([^"]+)"/.exec(text)!.slice(1) as [string, string];

describe('das cluster setup', () => {
  const words = ['--out', 'out', '--control', 'one,two.example.com'];
  beforeAll(async () => expect(await setUp(...words)).toMatchObject({ code: 0 }));

  it('writes private files, and a repetition changes none', async () => {
    const files = await listFiles('out');
    expect(files.filter(({ mode }) => (mode & 0o077) !== 0).map(({ name }) => name)).toEqual(['db/init.sql']);
    const password = (await read('out/db/das_node.password')).trim();
    expect(await read('out/nodes/database-url')).toBe(`postgres://das_node:${password}@db:5432/das\n`);
    expect(await read('out/db/init.sql')).not.toContain(password);
    expect(await read('out/nodes/two.env')).toContain('DAS_REST_URL=https://two.example.com:8080\n');
    expect(await setUp(...words)).toMatchObject({ code: 0 });
    expect(await listFiles('out')).toEqual(files);
  });

  it('changes the configuration of NATS only if it can read the revocations', async () => {
    const earlier = await read('out/bus/bus.conf');
    const change = () => setUp(...words, '--bus', 'bus,bus-2');
    expect((await change()).stderr).toContain('lacks the list of removed nodes');
    expect(await read('out/bus/bus.conf')).toBe(earlier);
    const [key, jwt] = findAccount(earlier);
    await mkdir(join(folder, 'out/bus/accounts/bus'));
    await writeFile(join(folder, `out/bus/accounts/bus/${key}.jwt`), jwt);
    expect(await change()).toMatchObject({ code: 0 });
    expect(await read('out/bus/bus-2.conf')).toContain('routes: ["tls://bus:6222"]');
  });

  it('prints the same configuration for an own NATS server each time', async () => {
    const { stdout } = await setUp('--nats');
    expect(findAccount(stdout)[0]).toMatch(/^A/);
    expect((await setUp('--nats')).stdout).toBe(stdout);
  });

  it.each([
    [['--kubernetes', '../das', '--out', 'other'], 'the name of a Helm release'],
    [['--kubernetes', 'das'], 'das cluster setup --kubernetes das --out ~/das-secrets'],
  ])('refuses %j', async (given, reason) => {
    expect(await setUp(...given)).toMatchObject({ stdout: '', stderr: expect.stringContaining(reason) });
  });

  it('refuses a host that is a path', async () => {
    expect((await setUp('--out', 'other', '--control', '../one')).stderr).toContain('host names in lower case');
  });
});
