import { parseNodeId } from '@das/kernel';
import { Scenario, createJobRecord, noFunctions, openPart, widen } from '../../testing/assigner.scenario.js';

const spec = (step: 'map' | 'main' | 'gather' | 'reduce') => ({
  functions: { ...noFunctions, map: step !== 'main', [step]: true },
});
/** Returns the field `mayEndJob` of every assignment that was sent. */
const lastPartMarks = (cluster: Scenario): (boolean | undefined)[] =>
  cluster.plans.flatMap(({ sends }) =>
    sends.flatMap(({ assignments }) => assignments.map(({ mayEndJob }) => mayEndJob)),
  );
describe('items in the announcement of a job', () => {
  const options = { ...createJobRecord('j', 2).spec.options, itemsPerPart: 1 };
  const record = createJobRecord('j', 2, { spec: { options, input: { kind: 'blocks' } } });
  const linesSent = (lines: string) => {
    const cluster = Scenario.withNode(2);
    cluster.do({ kind: 'jobCreated', record, lines });
    return cluster.plans.flatMap(({ sends }) =>
      sends.flatMap(({ assignments }) => assignments.map((each) => widen(each)?.lines)),
    );
  };

  it('are sent with their parts', () => {
    expect(linesSent('1\n{"a": 2}\n')).toEqual(['1\n', '{"a": 2}\n']);
  });

  it.each(['', '1\n', '1\n2\n3\n'])('are not sent if their number is wrong: %j', (lines) => {
    expect(linesSent(lines)).toEqual([undefined, undefined]);
  });
});

describe('a job that its contact node has already started', () => {
  const live = [{ attempt: 1, node: parseNodeId('node-1') }];
  const part = openPart('map', 0, 1, { state: 'assigned', lastAttempt: 1, live });
  const start = (): Scenario => {
    const cluster = Scenario.withNode(4);
    cluster.do({ kind: 'jobCreated', record: createJobRecord('j', 1, { cut: 1 }), part });
    return cluster;
  };

  it('is not assigned again, unless its node is lost', () => {
    const cluster = start();
    cluster.sendHeartbeat('node-2', 4);
    expect(cluster.plans.flatMap(({ attempts, advances }) => [...attempts, ...advances])).toEqual([]);
    const { attempts } = cluster.do({ kind: 'nodeLost', node: parseNodeId('node-1'), reason: 'killed' });
    expect(attempts).toMatchObject([{ part: part.part, attempt: 2, node: 'node-2' }]);
  });

  it('receives its assignment again if the node did not get it', () => {
    const cluster = start();
    const { sends } = cluster.wait(2_000).sendHeartbeat('node-1', 4, []);
    expect(sends).toMatchObject([{ node: 'node-1', assignments: [{ part: part.part, attempt: 1 }] }]);
  });
});

describe('the last part of a job', () => {
  it('is marked, because its commit may end the job', () => {
    const cluster = Scenario.withNode(1);
    cluster.load(createJobRecord('j', 1));
    expect(lastPartMarks(cluster)).toEqual([true]);
  });

  it('is not marked while other parts are open or items remain', () => {
    const cluster = Scenario.withNode(1);
    const options = { ...createJobRecord('j', 2).spec.options, itemsPerPart: 1 };
    const record = createJobRecord('j', 2, { spec: { options } });
    const [first] = cluster.load(record).attempts;
    expect(lastPartMarks(cluster)).toEqual([undefined]);
    cluster.finish(first!);
    expect(lastPartMarks(cluster)).toEqual([undefined, true]);
    const two = Scenario.withNode(2);
    two.load(record);
    expect(lastPartMarks(two)).toEqual([undefined, undefined]);
  });

  it.each([
    ['the end of the input', createJobRecord('j', 1, { sealed: false, state: 'splitting' })],
    ['a gather', createJobRecord('j', 1, { spec: spec('gather') })],
    ['a reduce', createJobRecord('j', 1, { spec: spec('reduce') })],
  ])('is not marked before %s', (_, record) => {
    const cluster = Scenario.withNode(1);
    cluster.load(record);
    expect(lastPartMarks(cluster)).not.toContain(true);
  });

  it.each(['gather', 'main'] as const)('can be a step: %s', (kind) => {
    const cluster = Scenario.withNode(4);
    const input = kind === 'main' ? { input: { kind: 'none' as const } } : {};
    const record = createJobRecord('j', 0, {
      state: kind === 'gather' ? 'gathering' : 'running',
      spec: { ...spec(kind), ...input },
    });
    cluster.load(record, {}, [openPart(kind, 0, 1)]);
    expect(lastPartMarks(cluster)).toEqual([true]);
  });

  it('removes the job when it is committed, without an advance and without waiting for the nodes', () => {
    const cluster = Scenario.withNode(1);
    const [attempt] = cluster.load(createJobRecord('j', 1)).attempts;
    const planned = cluster.finish(attempt!, { ended: true });
    expect({
      advances: planned.advances,
      jobs: cluster.state.jobs.size,
      stoppingSize: cluster.state.stopping.size,
    }).toEqual({ advances: [], jobs: 0, stoppingSize: 0 });
  });

  it('removes the job if the end of the job is announced before the commit', () => {
    const cluster = Scenario.withNode(1);
    const record = createJobRecord('j', 1);
    const [attempt] = cluster.load(record).attempts;
    cluster.do({ kind: 'jobRemoved', job: record.spec.job, succeeded: true });
    expect(cluster.finish(attempt!, { ended: true }).loads).toEqual([]);
    expect({ stoppingSize: cluster.state.stopping.size, notes: cluster.sendHeartbeat('node-1', 4, []).notes }).toEqual({
      stoppingSize: 0,
      notes: [],
    });
  });
});
