import { parsePlacement } from './placement.js';

describe('the placement on the command line', () => {
  const id = '71382ed1-6c0c-4a2f-9a51-0ec1b5a1d5b3';
  it.each([
    [{}, undefined],
    [{ node: 'node-2,node-3' }, { name: ['node-2', 'node-3'] }],
    [{ node: id }, { id: [id] }],
    [{ label: ['gpu=a100,h100', 'ssd'] }, { gpu: ['a100', 'h100'], ssd: [] }],
    [
      { node: 'a', label: ['zone=x'] },
      { name: ['a'], zone: ['x'] },
    ],
  ])('%j means %j', (options, placement) => expect(parsePlacement(options)).toEqual(placement));

  it.each([
    { node: ',' },
    { node: 'node-1,0a1b2c3d-0000-4000-8000-000000000000' },
    { label: ['=x'] },
    { label: ['gpu='] },
    { label: ['gpu=a', 'gpu=b'] },
  ])('is rejected: %j', (options) => expect(() => parsePlacement(options)).toThrow());
});
