import fs from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { TermFile } from './term-guard.js';

describe('the highest term', () => {
  let folder: string;
  beforeEach(() => (folder = createTestFolder()));
  afterEach(() => {
    jest.restoreAllMocks();
  });
  const path = (): string => join(folder, 'highest-term');

  it('survives a restart, also after it was lowered because the store is new', () => {
    expect(new TermFile(folder).read()).toBe(0);
    for (const term of [7, 12, 3]) {
      new TermFile(folder).write(term);
      expect(new TermFile(folder).read()).toBe(term);
    }
    expect(fs.readdirSync(folder)).toEqual(['highest-term']);
    expect(fs.statSync(path()).mode & 0o777).toBe(0o600);
  });

  it('is written to disk in a safe order: the file is synced, renamed, and then its folder is synced', () => {
    const did: string[] = [];
    const getKind = (file: number): string => (fs.fstatSync(file).isDirectory() ? 'folder' : 'file');
    const sync = fs.fsyncSync;
    const rename = fs.renameSync;
    jest.spyOn(fs, 'fsyncSync').mockImplementation((file) => (did.push(`sync ${getKind(file)}`), sync(file)));
    jest.spyOn(fs, 'renameSync').mockImplementation((from, to) => (did.push('rename'), rename(from, to)));
    new TermFile(folder).write(5);
    expect(did).toEqual(['sync file', 'rename', 'sync folder']);
  });

  it('does not reject valid terms if its file is torn or contains anything else', () => {
    const file = new TermFile(folder);
    file.write(9_081);
    for (let length = 0; length < 4; length += 1) {
      fs.writeFileSync(path(), '9081'.slice(0, length));
      expect(file.read()).toBeLessThan(9_081);
    }
    for (const odd of ['\0\0\0\0', '-3', '1e9', '99999999999999999999', 'Infinity', '0x10', ' ']) {
      fs.writeFileSync(path(), odd);
      expect({ odd, content: file.read() }).toEqual({ odd, content: 0 });
    }
  });

  it('keeps its value if the disk rejects a new one', () => {
    const file = new TermFile(folder);
    file.write(4);
    jest.spyOn(fs, 'fsyncSync').mockImplementation(() => {
      throw new Error('no space left on device');
    });
    expect(() => file.write(5)).toThrow('no space left');
    expect(file.read()).toBe(4);
    jest.restoreAllMocks();
    file.write(6);
    expect(file.read()).toBe(6);
  });
});
