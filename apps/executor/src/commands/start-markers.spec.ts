import { readdirSync, rmSync, writeFileSync } from 'node:fs';
import { createTestFolder } from '@das/testing/folder';
import { partIdSchema } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { StartMarkers } from './start-markers.js';

describe('the start marker of a command', () => {
  let folder: string;
  beforeEach(() => (folder = createTestFolder()));
  const attempt = { job: parseJobId('j-1'), generation: 1, part: partIdSchema.parse('main:0-1'), attempt: 1 };
  const open = (): StartMarkers => {
    const markers = new StartMarkers(folder);
    markers.open();
    return markers;
  };

  it('succeeds once for each attempt, also after a restart', () => {
    expect(open().mark(attempt)).toBe(true);
    expect(open().mark(attempt)).toBe(false);
    expect(open().mark({ ...attempt, attempt: 2 })).toBe(true);
  });

  it('is deleted a day later if its job has ended', async () => {
    const markers = open();
    const other = { ...attempt, job: parseJobId('j-2') };
    for (const each of [attempt, other]) markers.mark(each);
    const hasEnded = (job: string) => Promise.resolve(job === 'j-1');
    const hourMs = 3_600_000;
    await markers.deleteOld(Date.now() + 23 * hourMs, hasEnded);
    expect(readdirSync(folder)).toHaveLength(2);
    await markers.deleteOld(Date.now() + 25 * hourMs, hasEnded);
    expect(readdirSync(folder)).toEqual(['j-2.1.main-0-1.1']);
  });

  it('is kept when the service starts, although output files are deleted', () => {
    open().mark(attempt);
    writeFileSync(open().getOutputPath(attempt), 'x');
    open();
    expect(readdirSync(folder)).toEqual(['j-1.1.main-0-1.1']);
  });

  it('throws if the disk rejects it, so that the command does not start', () => {
    const markers = open();
    rmSync(folder, { recursive: true });
    expect(() => markers.mark(attempt)).toThrow('ENOENT');
  });
});
