import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { NodeRecord } from './node-record.js';

describe('the record of a node', () => {
  let folder: string;
  const faults: unknown[] = [];
  beforeEach(() => (folder = createTestFolder()));
  const open = (path = 'nodes/node-1.json') => new NodeRecord(join(folder, path), (error) => faults.push(error));

  it('keeps the ID and the drained state after a restart', () => {
    const { id } = open().identity;
    expect(id).toMatch(/^[0-9a-f-]{36}$/);
    open().setDrained(true);
    expect(open().identity).toEqual({ id, drained: true });
    open().setDrained(false);
    expect(open().identity).toEqual({ id, drained: false });
  });

  it('gets a new ID if the file is damaged', () => {
    const { id } = open().identity;
    writeFileSync(join(folder, 'nodes/node-1.json'), '{"id":');
    expect(open().identity).toMatchObject({ id: expect.not.stringContaining(id), drained: false });
  });

  it('reports that the file cannot be written, and continues without it', () => {
    writeFileSync(join(folder, 'nodes'), '');
    expect(open().identity.drained).toBe(false);
    expect(faults).toHaveLength(1);
    expect(() => open().setDrained(true)).toThrow();
  });
});
