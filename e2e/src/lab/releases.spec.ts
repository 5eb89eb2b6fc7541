// @tier release
// Checks the record of each release, and a new record of this build. tools/release/record.mjs writes them.
import { existsSync, readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Migration, migrations } from '@das/store-core/database';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { needsCluster, repository } from '../support/harness.js';
import { createHomeRunner } from './home-runner.js';

needsCluster();

const folder = createTestFolder();
const releases = join(repository, 'e2e/releases');
const fresh = join(folder, 'this build');
const records = [...(existsSync(releases) ? readdirSync(releases) : []).map((name) => join(releases, name)), fresh];
const readJson = <T>(record: string, name: string) => JSON.parse(readFileSync(join(record, name), 'utf8')) as T;

/** Divides the statements into quoted texts, words and signs. So their layout may change, but nothing else. */
const ignoreLayout = (list: readonly Migration[]) =>
  list.map((migration) => ({
    ...migration,
    statements: migration.statements.map((statement) => statement.match(/'[^']*'|"[^"]*"|--.*|\w+|\S/g)),
  }));

/** The record has the final text of each statement. So a change of a constant or a function that the statements use also shows. */
function expectFrozen(record: string, current: readonly Migration[]): void {
  const released = readJson<Migration[]>(record, 'migrations.json');
  const recorded = JSON.parse(JSON.stringify(current.slice(0, released.length))) as Migration[];
  // If this fails, undo the change, and append a new migration.
  expect(ignoreLayout(recorded)).toEqual(ignoreLayout(released));
}

beforeAll(async () => {
  const command = [process.execPath, join(repository, 'tools/release/record.mjs'), fresh];
  expect(await startProcess(command, folder, process.env).ended).toMatchObject({ code: 0, stderr: '' });
});

it('accepts an appended migration, but no changed, inserted or removed one', () => {
  const next = { name: 'Next', statements: ['drop table jobs'] };
  expectFrozen(fresh, [...migrations, next]);
  const changed = migrations.map(({ name, statements }) => ({ name, statements: statements.slice(1) }));
  for (const wrong of [changed, [next, ...migrations], []]) expect(() => expectFrozen(fresh, wrong)).toThrow();
});

it('accepts another layout of a statement, but no other type or default', () => {
  const replace = (text: string, by: string) =>
    migrations.map((one) => ({ ...one, statements: one.statements.map((statement) => statement.replace(text, by)) }));
  expectFrozen(fresh, replace('create table jobs (', 'create  table\njobs('));
  expect(() => expectFrozen(fresh, replace('items bigint', 'items integer'))).toThrow();
  expect(() => expectFrozen(fresh, replace(`default ''`, `default ' '`))).toThrow();
});

describe.each(records.map((record) => [basename(record), record]))('the record of %s', (_, record) => {
  const home = createHomeRunner(createTestFolder());
  afterAll(() => home.attempt(['down']));

  it('has the first migrations of this version', () => {
    const listNames = (list: readonly Migration[]) => list.map(({ name }) => name);
    const released = listNames(readJson<Migration[]>(record, 'migrations.json'));
    expect(listNames(migrations).slice(0, released.length)).toEqual(released);
    // The statements of 0.3.0 also converted older databases, so they have changed. old-jobs.spec.ts compares their result.
    if (basename(record) !== '0.3.0') expectFrozen(record, migrations);
  });

  it('has a backup from which this version reads the same results', async () => {
    await home.run(['cluster', 'restore', join(record, 'backup.tar.gz')]);
    await home.run(['up', '--detach']);
    const commands = readJson<{ words: string[]; output: string }[]>(record, 'commands.json');
    expect(commands).not.toEqual([]);
    for (const { words, output } of commands) expect(await home.run(words)).toBe(output.trim());
  });
});
