import { toParamsSchema } from './params.js';
import { listTypeNotes } from './type-notes.js';

describe('a note', () => {
  it.each([
    ['shuffle=True,False', 'shuffle as the text "True"; for booleans, write true and false'],
    ['shuffle=false,auto', 'shuffle as the text "false"; all values of a name have one type'],
    ['depth=3,None', 'depth as the text "None"; for None, write null'],
    ['mask=[True,False]', 'mask as the text "[True,False]"; write a list'],
    ['python=3.10', '3.10 as the number 3.1'],
  ])('names the type that a script gets for --grid %s', (axis, note) => {
    expect(listTypeNotes({ params: {}, input: { grid: [axis] } }, undefined)).toEqual([expect.stringContaining(note)]);
  });

  it.each(['False', 'None', '(64, 64)', "{'a': 1}"])('names the text %s of a parameter without a type', (value) => {
    const declare = (size: object) => toParamsSchema('a.py', { line: 1, value: { size } });
    const submission = { params: { size: value } };
    expect(listTypeNotes(submission, undefined)).toEqual([expect.stringContaining(`size as the text "${value}"`)]);
    expect(listTypeNotes(submission, declare({ default: null }))).toHaveLength(1);
    expect(listTypeNotes(submission, declare({ type: 'string' }))).toEqual([]);
  });

  it('is absent after its advice was followed', () => {
    const grid = ['shuffle=true,false', 'depth=3,null', 'mask=[1,"a",true,null]', 'name=Nonesuch'];
    expect(listTypeNotes({ params: { fast: false }, input: { grid } }, undefined)).toEqual([]);
  });
});
