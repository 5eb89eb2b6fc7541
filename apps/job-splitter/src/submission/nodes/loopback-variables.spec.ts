import type { Member, NodeChoice } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { listNeighbours } from '../../cluster/node-views.js';
import { describeLoopbackVariables } from './loopback-variables.js';

/** Returns the view of the first of some nodes, whose names are `n0`, `n1` and so on. */
function createNodes(...addresses: string[]) {
  const members = addresses.map((address, at) => ({ node: parseNodeId(`n${at}`), address }) as Member);
  const nodes = members.map(({ node }) => ({ name: node, state: 'alive', slots: 1 }));
  return { nodes: nodes as never, readNeighbours: async () => listNeighbours(members, parseNodeId('n0')) };
}

const twoMachines = createNodes('10.0.0.1:7946', '10.0.0.2:7946');
const describeValue = (value: string | null, nodes = twoMachines, choice: NodeChoice = {}) =>
  describeLoopbackVariables({ ...choice, env: { MODE: 'fast', DB: value } }, nodes.nodes, nodes.readNeighbours);

it.each([
  'localhost',
  '::1',
  '127.0.0.1:6379',
  'postgres://ada:hunter2@LOCALHOST/shop',
  'http://[::1]:80',
  'host=localhost password=hunter2',
  'kafka:9092,127.0.0.2:9092',
])('names the variable, but not its value %s', async (value) => {
  const notes = await describeValue(value);
  expect(notes).toEqual([expect.stringMatching(/^DB: the value names localhost/)]);
  expect(notes[0]).not.toContain('hunter2');
});

it.each([null, 'db.example.com', 'http://localhost.example.com', '/srv/localhost', '10.127.0.0.1', 'fe80::1', '::1:2'])(
  'asks for no nodes for the value %s',
  async (value) => expect(await describeValue(value, {} as never)).toEqual([]),
);

it('counts only the other machines that can get the job', async () => {
  expect(await describeValue('localhost', createNodes('10.0.0.1:7946', '10.0.0.1:7947'))).toEqual([]);
  expect(await describeValue('localhost', twoMachines, { placement: { name: ['n0'] } })).toEqual([]);
  expect(await describeValue('localhost', createNodes('127.0.0.1:7946', 'bus'))).toHaveLength(1);
});

it('does not fail a submission if the nodes are unknown', async () => {
  const fail = () => Promise.reject(new Error('no reply'));
  const nodes = { ...twoMachines, readNeighbours: fail };
  expect(await describeValue('localhost', nodes)).toEqual([]);
});
