import { chownSync, mkdirSync, readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { readDataVersion, settleConversion, switchToConverted, useBuiltInTimeZone } from './data-folder.js';

function createServerFolder(versions: Record<string, number>): string {
  const dir = createTestFolder();
  for (const [folder, version] of Object.entries(versions)) {
    mkdirSync(join(dir, folder), { recursive: true });
    writeFileSync(join(dir, folder, 'PG_VERSION'), `${version}\n`);
  }
  return dir;
}
const readVersions = (dir: string) =>
  Object.fromEntries(readdirSync(dir).map((name) => [name, Number(readFileSync(join(dir, name, 'PG_VERSION')))]));

it('does not mistake unreadable data for a new server, whose start would replace the password', async () => {
  const dir = createServerFolder({});
  expect(await readDataVersion(dir)).toBeUndefined();
  mkdirSync(join(dir, 'data/PG_VERSION'), { recursive: true });
  await expect(readDataVersion(dir)).rejects.toThrow('EISDIR');
});

it('keeps the data before a conversion, but not the data before the previous one', async () => {
  const dir = createServerFolder({ 'data.old': 13, data: 14, 'converting/data': 15 });
  await switchToConverted(dir);
  expect(readVersions(dir)).toEqual({ 'data.old': 14, data: 15 });
});

it.each([
  ['during the copy', { data: 14, 'converting/data': 15 }, { data: 14 }],
  ['between the renames', { 'data.old': 14, 'converting/data': 15 }, { 'data.old': 14, data: 15 }],
  ['after the renames', { 'data.old': 14, data: 15, 'converting/socket': 0 }, { 'data.old': 14, data: 15 }],
])('has complete data after an interruption %s', async (_, left, settled) => {
  const dir = createServerFolder(left);
  expect(await readDataVersion(dir)).toBe(settled.data);
  await settleConversion(dir);
  expect(readVersions(dir)).toEqual(settled);
});

it('sets the time zone once, in a new file of the same owner, so that a power cut cannot damage the old one', async () => {
  const data = createTestFolder();
  const file = join(data, 'postgresql.auto.conf');
  writeFileSync(file, 'work_mem = 64\n');
  if (process.getuid?.() === 0) chownSync(file, 1, 1);
  const before = statSync(file);
  await useBuiltInTimeZone(data);
  const after = statSync(file);
  await useBuiltInTimeZone(data);
  expect(readFileSync(file, 'utf8')).toBe("work_mem = 64\ntimezone = 'GMT'\nlog_timezone = 'GMT'\n");
  expect(after.uid).toEqual(before.uid);
  expect(after.gid).toEqual(before.gid);
  expect(after.ino === before.ino).toBe(false);
});
