import { mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { hasTimeZone, readTimeZone } from './time-zone.js';

const folder = createTestFolder();

function writeZone(name: string, content: string | Buffer): string {
  mkdirSync(join(folder, name, '..'), { recursive: true });
  writeFileSync(join(folder, name), content);
  return join(folder, name);
}

describe('the time zone', () => {
  it.each([
    [':Europe/Berlin', 'Europe/Berlin'],
    ['CET-1CEST', 'CET-1CEST'],
    ['Etc/UTC', 'UTC'],
    ['', 'UTC'],
    [':/missing', 'UTC'],
  ])('of TZ=%s is %s', (TZ, zone) => expect(readTimeZone({ TZ })).toBe(zone));

  it('of a link is the name of its target', () => {
    symlinkSync(writeZone('zoneinfo/posix/Asia/Tokyo', 'TZif\nJST-9\n'), join(folder, 'localtime'));
    expect(readTimeZone({ TZ: `:${folder}/localtime` })).toBe('Asia/Tokyo');
  });

  it('of an unknown file is its rule, also if the file has the name of UTC', () => {
    expect(readTimeZone({ TZ: writeZone('zoneinfo/Etc/UTC', 'TZif\nJST-9\n') })).toBe('JST-9');
  });

  it('of a copy is the name of its original', () => {
    expect(readTimeZone({ TZ: writeZone('copy', readFileSync('/usr/share/zoneinfo/America/Chicago')) })).toBe(
      'America/Chicago',
    );
  });

  it('needs a file, unless it is a rule', () => {
    expect(['UTC', 'JST-9', '<+03>-3', 'Mars/Olympus'].map(hasTimeZone)).toEqual([true, true, true, false]);
  });
});
