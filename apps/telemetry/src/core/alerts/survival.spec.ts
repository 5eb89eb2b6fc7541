import { parseNodeId } from '@das/kernel';
import { assessFaultTolerance } from './survival.js';

type Servers = Parameters<typeof assessFaultTolerance>[0];

const services = ['results-store', 'job-splitter'];
const nodes = [1, 2, 3].map((no) => ({ node: parseNodeId(`m${no}`), address: `10.0.0.${no}:7946`, services }));
const standby = (no: number, state = 'streaming') => ({ name: `m${no}`, address: `10.0.0.${no}`, state });
const hidden = (name: string) => ({ name, address: null, state: null });
const three: Servers = {
  primary: '10.0.0.1',
  synchronousNames: 'ANY 1 (m2,m3)',
  standbys: [standby(2), standby(3)],
  databaseHosts: 3,
  hasObjectFolder: false,
  busServers: ['10.0.0.1:4222', '10.0.0.2:4222', '10.0.0.3:4222'],
};
const operator = { primary: '10.9.0.1', databaseHosts: 1, synchronousNames: 'ANY 1 ("Db-2","db-3","db-1")' };

describe('assessFaultTolerance', () => {
  it('names the node of the primary, and the standbys', () => {
    const survival = { survives: true, commitsWait: false, reasons: [], primary: 'm1', standbys: ['m2', 'm3'] };
    expect(assessFaultTolerance(three, nodes)).toEqual({ survival, losses: [] });
  });

  it.each<Partial<Servers>>([
    { ...operator, standbys: [hidden('db-2'), hidden('db-3')] },
    { synchronousNames: '*' },
    { synchronousNames: 'm2, m3' },
    { synchronousNames: 'FIRST 2 (m2, m3, m4)', standbys: [standby(2), standby(3), standby(4)] },
    { busServers: ['[fd00::1]:4222', '[fd00::2]:4222'] },
  ])('accepts %j', (change) => {
    expect(assessFaultTolerance({ ...three, ...change }, nodes).survival).toMatchObject({ survives: true });
  });

  it.each<[Partial<Servers>, string, boolean]>([
    [{ primary: null, synchronousNames: '', standbys: [], busServers: undefined }, 'the database runs on one', false],
    [{ synchronousNames: '' }, 'a failover can lose them', false],
    [{ synchronousNames: 'ANY 1 (m2)' }, 'no spare standby besides m2', true],
    [{ standbys: [standby(2), standby(3, 'catchup')] }, 'no spare standby besides m2', true],
    [{ ...operator, standbys: [hidden('db-3')] }, 'no spare standby besides db-3', true],
    [{ synchronousNames: '*', standbys: [standby(2)], databaseHosts: 2 }, 'no spare standby', false],
    [{ synchronousNames: '*', standbys: [], databaseHosts: 2 }, 'no standby is ready, so commits wait', true],
    [{ synchronousNames: '2 (m2,m3)', standbys: [standby(2)] }, 'only 1 of 2 standbys', true],
    [{ standbys: [standby(2), { ...standby(3), address: '10.0.0.1' }] }, 'share a machine', false],
    [{ busServers: undefined }, 'the message bus runs on one machine', false],
    [{ busServers: [] }, 'NATS announces no other server', false],
    [{ busServers: ['10.0.0.1:4222'] }, 'NATS runs only on 10.0.0.1', true],
    [{ busServers: ['10.0.0.1:4222', '10.0.0.1:4223'] }, 'NATS runs only on 10.0.0.1', false],
    [{ hasObjectFolder: true }, 'objects are in a folder', false],
  ])('%j: %s (alert: %s)', (change, reason, isLoss) => {
    const { survival, losses } = assessFaultTolerance({ ...three, ...change }, nodes);
    expect(survival).toMatchObject({ survives: false, reasons: [expect.stringContaining(reason)] });
    expect(survival.commitsWait).toBe(/is ready|of 2 standbys/.test(reason));
    expect(losses).toEqual(isLoss ? survival.reasons : []);
  });

  it('counts the machines of the nodes, not the nodes', () => {
    const together = nodes.map((node) => ({ ...node, address: '10.0.0.2:7946' }));
    expect(assessFaultTolerance(three, together)).toMatchObject({
      survival: { primary: '10.0.0.1' },
      losses: ['only one machine runs a node with results-store and job-splitter'],
    });
    expect(
      assessFaultTolerance(
        three,
        nodes.map((node) => ({ ...node, address: 'bus' })),
      ).losses,
    ).toEqual([]);
  });
});
