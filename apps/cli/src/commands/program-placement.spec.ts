import { mkdirSync, realpathSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ProgramFacts } from '@das/local-workspaces';
import { createTestFolder } from '@das/testing/folder';
import type { CliClient } from '../client/cli-client.js';
import { PrivacyCheck, type ProgramJob, placeLocally } from './program-placement.js';

let home: string;
beforeEach(() => {
  home = realpathSync(createTestFolder());
  write('shop/.git/HEAD', 'shop/api/main.js');
});

function write(...paths: string[]): void {
  for (const path of paths) {
    mkdirSync(dirname(join(home, path)), { recursive: true });
    writeFileSync(join(home, path), 'WIDTH=5');
  }
}

const createJob = (grants: Partial<ProgramJob['grants']> = {}): ProgramJob => ({
  folder: join(home, 'shop/api'),
  variables: { HOME: home },
  grants: { include: [], variables: [], ...grants },
});
const noFacts: ProgramFacts = { environmentFiles: [] };
const findReason = (job = createJob(), facts = noFacts, saved: string[] = []) =>
  new PrivacyCheck().check(job, facts, saved)?.reason;

describe('the variables of a program', () => {
  it.each([
    ['shop/api/.env', '.env'],
    ['shop/api/src/config/development.env', 'src/config/development.env'],
    ['shop/web/.env.local', '../web/.env.local'],
    ['.env', '../../.env'],
  ])('are private with %s, whatever it contains', (path, shown) => {
    write(path);
    expect(findReason()).toBe(`this program can have environment variables from ${shown}`);
  });

  it('are not private because of templates, packages, folders or other projects', () => {
    write('shop/.env.example', 'shop/node_modules/a/.env', 'shop/.env/pyvenv.cfg', 'shop/.env/lib/a.env', 'other.env');
    expect(findReason()).toBeUndefined();
  });

  it('are private with a file next to the main script, a file of --env-file, or a link', () => {
    write('tool/.env', 'settings');
    expect(findReason(createJob(), { ...noFacts, folder: join(home, 'tool') })).toContain('tool/.env');
    expect(findReason(createJob(), { environmentFiles: [join(home, 'settings')] })).toContain('settings');
    symlinkSync(join(home, 'settings'), join(home, 'shop/api/.env'));
    expect(findReason()).toContain('.env');
  });

  it('are private with a file above a folder that no project contains, or behind a linked folder', () => {
    write('tool/.env.production', 'tool/dist/main.js', 'shared/inner/prod.env');
    expect(findReason(createJob(), { ...noFacts, folder: join(home, 'tool/dist') })).toContain('.env.production');
    symlinkSync(join(home, 'shop'), join(home, 'shop/loop'));
    symlinkSync(join(home, 'shared'), join(home, 'shop/config'));
    expect(findReason()).toMatch(/from ..\/..\/shared\/inner\/prod.env$/);
  });

  it('are shared by the option env, or if every file is included', () => {
    write('shop/api/.env', 'shop/db.env');
    const [own, other] = ['shop/api/.env', 'shop/db.env'].map((path) => join(home, path)) as [string, string];
    expect(new PrivacyCheck().check(createJob(), noFacts, [])?.hint).toContain("['.env', '../db.env']");
    expect(findReason(createJob({ hasOnlyNamedVariables: true }))).toBeUndefined();
    expect(findReason(createJob({ include: [join(home, 'shop'), own] }))).toMatch(/from \.\.\/db\.env$/);
    expect(findReason(createJob({ include: [`${own}:rw`] }), noFacts, [other])).toBeUndefined();
  });

  it('are private if the project is too large to be searched', () => {
    expect(new PrivacyCheck(2).check(createJob(), noFacts, [])?.reason).toContain('too many files');
  });

  it('are checked again when they change', () => {
    const check = new PrivacyCheck();
    expect(check.check(createJob(), noFacts, [])).toBeUndefined();
    write('shop/.env');
    expect(check.check({ ...createJob(), variables: { HOME: home, WIDTH: '5' } }, noFacts, [])).toBeDefined();
  });
});

describe('a job with private variables', () => {
  const privacy = { reason: 'the reason', hint: 'the hint' };
  function place(slots: Record<string, number>, facts: Partial<ProgramFacts> = {}) {
    const nodes = Object.entries(slots).map(([name, count]) => ({ name, slots: count }));
    const client = { call: async () => ({ nodes }) } as unknown as CliClient;
    return placeLocally(privacy, { ...noFacts, ...facts }, ['own-1', 'own-2'], client);
  }

  it('stays on the own nodes, with a note if there are others', async () => {
    expect(await place({ 'own-1': 1 })).toEqual({ nodes: ['own-1', 'own-2'] });
    expect(await place({ 'own-1': 1, lab: 8 }, { nodeNames: ['own-1', 'lab'] })).toEqual({
      nodes: ['own-1'],
      note: 'other machines do not help, because the reason; the hint',
    });
  });

  it.each<[Record<string, number>, Partial<ProgramFacts>]>([
    [{ 'own-1': 0, 'own-2': 0, lab: 8 }, {}],
    [{ 'own-1': 1, 'own-2': 1, lab: 8 }, { hosts: { 'own-1': 0, 'own-2': 0, lab: 8 } }],
    [{ 'own-1': 1, lab: 8 }, { nodeNames: ['lab'] }],
  ])('is refused without a local slot: %j, %j', (slots, facts) =>
    expect(place(slots, facts)).rejects.toMatchObject({ details: { hint: 'the hint' } }),
  );
});
