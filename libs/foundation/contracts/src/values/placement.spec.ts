import {
  type Placement,
  explainNoneFits,
  isPermitted,
  labelsBytesMax,
  namesNodes,
  parseLabels,
  toLabelledNode,
} from './placement.js';

const nodes = [
  toLabelledNode('node-1', 'id-1'),
  toLabelledNode('node-2', 'id-2', { zone: 'a' }),
  toLabelledNode('node-3', 'id-3', { gpu: 'no', zone: 'b' }),
];
const permitted = (placement: Placement): string[] =>
  nodes.filter((node) => isPermitted(placement, node)).map(({ name }) => name);

describe('a placement', () => {
  it.each<[Placement, string[]]>([
    [{}, ['node-1', 'node-2', 'node-3']],
    [{ name: ['node-2', 'node-3'] }, ['node-2', 'node-3']],
    [{ id: ['id-1'] }, ['node-1']],
    [{ zone: [] }, ['node-2', 'node-3']],
    [{ zone: ['a', 'b'], gpu: ['no'] }, ['node-3']],
    [{ gpu: ['yes'] }, []],
    [{ toString: [] }, []],
  ])('%j permits %j', (placement, names) => expect(permitted(placement)).toEqual(names));

  it('does not take the label of a node for its ID', () =>
    expect(isPermitted({ id: ['id-1'] }, toLabelledNode('thief', undefined, { id: 'id-1' }))).toBe(false));

  it.each<[Placement, boolean]>([
    [{ name: ['a'] }, true],
    [{ id: ['a'] }, true],
    [{ name: [] }, false],
    [{ name: [], id: ['a'] }, true],
    [{ gpu: ['a'] }, false],
  ])('%j names nodes: %s', (placement, expected) => expect(namesNodes(placement)).toBe(expected));
});

describe('the reason why no node fits', () => {
  it.each<[Placement, string]>([
    [{ gpu: ['yes'] }, 'no node has gpu=yes: it is missing on node-1 and node-2, and is "no" on node-3'],
    [{ ssd: [] }, 'no node has the label ssd: it is missing on node-1, node-2 and node-3'],
    [{ name: ['node-9'] }, 'no node has name=node-9; the nodes are node-1, node-2 and node-3'],
    [
      { zone: ['a'], gpu: ['no'] },
      'no node has zone=a and gpu=no: node-1 lacks zone=a and gpu=no, node-2 lacks gpu=no, node-3 lacks zone=a',
    ],
  ])('of %j is: %s', (placement, text) => expect(explainNoneFits(placement, nodes)).toBe(text));

  it('lists only some nodes of a large cluster', () => {
    const many = Array.from({ length: 500 }, (_, i) => toLabelledNode(`n${i}`, undefined));
    expect(explainNoneFits({ gpu: [] }, many)).toMatch(/missing on n0, .*, n8 and 491 others$/);
  });
});

describe('labels of a node', () => {
  it.each([
    ['', {}],
    ['zone=a, disk=ssd,', { zone: 'a', disk: 'ssd' }],
    ['empty=', { empty: '' }],
  ])('are parsed from %j as %j', (text, labels) => expect(parseLabels(text)).toEqual({ labels }));

  it.each(['zone', 'a=b=c', '=x', 'a b=c', 'k=ü'])('are rejected if a pair is not valid: %j', (text) =>
    expect(parseLabels(`ok=1,${text}`)).toEqual({ problem: expect.stringContaining(text) }),
  );

  it('cannot replace the name of the node', () =>
    expect(parseLabels('name=x')).toEqual({ problem: expect.stringContaining('reserved') }));

  it('are rejected if they do not fit into the metadata of a member', () => {
    const many = Array.from({ length: 10 }, (_, i) => `label-${i}=value-${i}`).join(',');
    expect(parseLabels(many)).toEqual({ problem: expect.stringContaining(`at most ${labelsBytesMax}`) });
  });
});
