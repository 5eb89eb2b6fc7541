import { type ProcessAttributes, fitScheduling, listUnmetAttributes } from './process-attributes.js';

type Changes = Partial<ProcessAttributes>;
const usual: ProcessAttributes = { nice: 0, policy: [0, 0], cpus: [0, 1], groups: [5, 7], fixed: { personality: '0' } };

it.each<[Changes, Changes, object, string[]]>([
  [{}, {}, {}, []],
  [{ nice: 19, ioPriority: 0 }, {}, { nice: 19, ioPriority: 0 }, []],
  [{}, { nice: 19 }, {}, ['nice value']],
  [{ policy: [5, 0] }, {}, { policy: [5, 0] }, []],
  [{}, { policy: [3, 0] }, { policy: [0, 0] }, []],
  [{}, { policy: [5, 0] }, {}, ['scheduling policy']],
  [{ policy: [1, 9] }, {}, {}, ['scheduling policy']],
  [{ policy: [1, 9] }, { policy: [1, 9] }, {}, []],
  [{ cpus: [1] }, {}, { cpus: [1] }, []],
  [{ cpus: [1, 2] }, {}, { cpus: [1] }, ['CPU affinity']],
  [{ cpus: [2] }, {}, {}, ['CPU affinity']],
  [{ groups: [7, 5] }, {}, {}, ['groups']],
  [{ groups: [5] }, {}, {}, ['groups']],
  [{ fixed: { personality: '1' } }, {}, {}, ['personality']],
  [{ fixed: { unknown: '1' } }, {}, {}, []],
])('a submitter with %j and a node with %j: sets %j, and names %j', (ofSubmitter, ofNode, scheduling, unmet) => {
  const submitter = { limits: {}, attributes: { ...usual, ...ofSubmitter } };
  const node = { limits: {}, attributes: { ...usual, ...ofNode } };
  expect(fitScheduling(submitter.attributes, node.attributes)).toEqual(scheduling);
  expect(listUnmetAttributes(submitter, node)).toEqual(unmet);
});

it('compares only the limits of a manifest without attributes', () => {
  const node = { limits: { CORE: [0, 0] }, attributes: usual } as const;
  expect(listUnmetAttributes({ limits: { CORE: [0, null] } }, node)).toEqual(['RLIMIT_CORE']);
});
