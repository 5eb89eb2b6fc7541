import { type NeededPath, isLegible, selectUnresolved } from './needed-paths.js';

const need = (path: string, fields: Partial<NeededPath> = {}): NeededPath => ({
  node: 'm2',
  access: '',
  place: path,
  path,
  isWritten: false,
  ...fields,
});

it('a folder replaces the reads of its files, and an answer those of its place', () => {
  const lines = [need('/db/a'), need('/db'), need('/rc'), need('/rc', { isAllowed: true })];
  expect(selectUnresolved(lines)).toEqual([need('/db')]);
});

it('an answer leaves the hints for writes, credentials and later refusals', () => {
  const kept = [need('/db/out', { isWritten: true }), need('/db/key', { risk: 'credential' }), need('/db/closed')];
  expect(selectUnresolved(kept.toSpliced(2, 0, need('/db', { isAllowed: true })))).toEqual(kept);
});

it('keeps the lines that have no path', () => {
  const { path: _, ...old } = need('/db/a');
  expect(selectUnresolved([old, need('/db'), old])).toHaveLength(3);
});

it('a name is legible in any script, unless it is long or has invisible characters', () => {
  const names = ['Übung 数据', 'a'.repeat(201), 'a\u200b', 'a\u00a0b', 'a\u3164', 'a\udc80'];
  expect(names.filter(isLegible)).toEqual(['Übung 数据']);
});
