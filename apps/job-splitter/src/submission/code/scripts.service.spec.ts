import { Fault, inspectScript } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import type { Logger } from '@das/platform';
import { FakeClock, flushPromises } from '@das/testing';
import { apiLimits } from '../../shared/config.js';
import { ScriptsService } from './scripts.service.js';
import { type CheckedSubmission } from '../checked-submission.js';
import { planJob } from '../plan-job.js';

const functions = { split: false, map: true, combine: false, reduce: false, gather: false, main: false };
const submission = (language: 'python' | 'javascript' = 'python'): CheckedSubmission => ({
  code: { language, filename: 'job.py', text: 'def map(item): return item' },
  params: {},
  venv: '/srv/green',
  input: { range: [0, 1] },
});
const missingVenvFault = (): Fault =>
  new Fault('VENV_UNAVAILABLE', 'there is no folder /srv/green', { field: 'venv', hint: 'make it' });

describe('a script that requires a virtual environment', () => {
  /** The reply of each executor, by the name of its node. */
  let replies: Record<string, () => unknown>;
  let asked: string[];
  let clock: FakeClock;
  const inspect = (): Promise<unknown> => {
    const nodes = { listCodeReaders: async () => Object.keys(replies).map(parseNodeId) };
    const call = async (operation: unknown, request: { venv?: string }, { node }: { node: string }) => {
      expect(operation === inspectScript).toBe(true);
      expect(request.venv).toBe('/srv/green');
      asked.push(node);
      return { body: await replies[node]?.() };
    };
    const bus = { request: call } as unknown as ServiceBus;
    const log = { warn: () => undefined } as unknown as Logger;
    return new ScriptsService(parseNodeId('node-1'), clock, bus, log, nodes).inspect(submission());
  };
  const refuses = (fault: Fault) => () => {
    throw fault;
  };
  beforeEach(() => {
    asked = [];
    clock = new FakeClock();
  });

  it('is parsed on a node that has the environment', async () => {
    const other = refuses(missingVenvFault());
    replies = { 'node-1': other, 'node-2': other, 'node-3': other, 'node-4': other, 'node-5': () => ({ functions }) };
    expect(await inspect()).toMatchObject({ functions });
    expect(asked).toEqual(Object.keys(replies));
  });

  it('is rejected with the messages of all nodes if no node has the environment', async () => {
    replies = {
      'node-1': refuses(missingVenvFault()),
      'node-2': refuses(new Fault('VENV_UNAVAILABLE', 'scripts may not read it')),
    };
    await expect(inspect()).rejects.toMatchObject({
      code: 'VENV_UNAVAILABLE',
      status: 400,
      details: { field: 'venv', hint: 'make it' },
      message:
        'no node can use the virtual environment: node-1: there is no folder /srv/green; node-2: scripts may not read it',
    });
  });

  it('may be submitted again if a node did not reply', async () => {
    replies = {
      'node-1': refuses(missingVenvFault()),
      'node-2': refuses(new Fault('SERVICE_UNAVAILABLE', 'no answer')),
    };
    await expect(inspect()).rejects.toMatchObject({ code: 'SERVICE_UNAVAILABLE', retryable: true });
  });

  /**
   * Adds nodes that do not reply yet. The result gets a function for each node that is asked. This function sends the reply of the node.
   */
  const addSilentNodes = (count: number): Array<() => void> => {
    const answers: Array<() => void> = [];
    const late = () => new Promise((_, reject) => answers.push(() => reject(missingVenvFault())));
    const nodes = Array.from({ length: count }, (_, index) => [`node-${index + 2}`, late]);
    replies = { 'node-1': refuses(missingVenvFault()), ...Object.fromEntries(nodes) };
    return answers;
  };

  it('is inspected on a few nodes at a time, and a node without a reply does not delay the others', async () => {
    const answers = addSilentNodes(6);
    replies['node-8'] = () => ({ functions });
    const inspected = inspect();
    await flushPromises();
    expect(asked).toHaveLength(1 + apiLimits.venvNodesAtOnce);
    for (let rest = 3; rest > 0; rest -= 1) {
      answers.pop()?.();
      await flushPromises();
    }
    expect(await inspected).toMatchObject({ functions });
  });

  it('may be submitted again if not every node was queried in time', async () => {
    const answers = addSilentNodes(6);
    const inspected = expect(inspect()).rejects.toMatchObject({ code: 'REQUEST_TIMEOUT', retryable: true });
    await flushPromises();
    clock.advance(apiLimits.inspectOthersMs);
    for (const answer of answers.splice(0)) answer();
    await inspected;
    expect(asked).toHaveLength(1 + apiLimits.venvNodesAtOnce);
  });

  it('must be a Python script', () => {
    expect(planJob(submission(), functions, 1).functions).toEqual(functions);
    expect(() => planJob(submission('javascript'), functions, 1)).toThrow(/applies only to Python scripts/);
  });
});

describe('a script in a workspace job', () => {
  const own = 'a'.repeat(64);
  const other = 'b'.repeat(64);
  const fault = { line: 1, column: 1, text: '', message: 'invalid syntax' };

  /** Only node-2 has the workspace `own`. `parse` gives the reply of the nodes' own interpreter. */
  function createCluster(parse: () => object) {
    const asked: unknown[] = [];
    const request = async (_: unknown, { environment }: { environment?: string }, { node }: { node: string }) => {
      asked.push(environment);
      if (environment === undefined) return { body: parse() };
      if (environment === own && node === 'node-2') return { body: { functions } };
      throw new Fault('WORKSPACE_UNAVAILABLE', 'no manifest');
    };
    const nodes = { listCodeReaders: async () => ['node-1', 'node-2'].map(parseNodeId) };
    const log = { warn: () => undefined } as unknown as Logger;
    const scripts = new ScriptsService(
      parseNodeId('node-1'),
      new FakeClock(),
      { request } as unknown as ServiceBus,
      log,
      nodes,
    );
    const inspect = (id: string, text = '') =>
      scripts
        .inspect({ ...submission(), code: { ...submission().code, text }, venv: undefined, workspace: { id } })
        .then(
          (found) => found.functions.map,
          (error: Fault) => error.code,
        );
    return { inspect, asked };
  }

  it('does not start the interpreter of its submitter if a node can parse it', async () => {
    const { inspect, asked } = createCluster(() => ({ functions }));
    expect(await inspect(own)).toBe(true);
    expect(asked).toEqual([undefined]);
  });

  it.each(['from lib import a, gather', 'from lib import (\n  a,\n  reduce)', 'from .lib import *'])(
    'is parsed in its folder if it has %j',
    async (text) => {
      const { inspect, asked } = createCluster(() => ({ functions }));
      await inspect(own, text);
      expect(asked).toContain(own);
    },
  );

  const lackRuntime = (): never => {
    throw new Fault('SERVICE_UNAVAILABLE', 'this node has no workers for python');
  };
  it.each([
    ['a syntax error', () => ({ fault }), 'SCRIPT_SYNTAX'],
    ['no function', () => ({ functions: { ...functions, map: false } }), false],
    ['no runtime', lackRuntime, 'SERVICE_UNAVAILABLE'],
  ])('is parsed again after %s, and the reply counts only for its workspace', async (_, parse, first) => {
    const { inspect } = createCluster(parse);
    expect(await inspect(other)).toEqual(first);
    expect(await inspect(own)).toBe(true);
    expect(await inspect(other)).toEqual(first);
  });
});

it.each([
  ['waits for its own executor while it restarts', ['node-1', 'node-2'], 'node-1'],
  ['waits for its own executor if it knows no other', [], 'node-1'],
  ['without an executor asks another node at once', ['node-2'], 'node-2'],
])('a node %s', async (_, executors, expected) => {
  const awaited: string[] = [];
  const request = async (_operation: unknown, _body: unknown, { node, once }: { node: string; once?: boolean }) => {
    if (once) throw new Fault('SERVICE_UNAVAILABLE', 'no responders');
    awaited.push(node);
    return { body: { functions } };
  };
  const nodes = { listCodeReaders: async () => executors.map(parseNodeId) };
  await new ScriptsService(parseNodeId('node-1'), new FakeClock(), { request } as never, {} as never, nodes).inspect(
    submission(),
  );
  expect(awaited).toEqual([expected]);
});

describe('simultaneous submissions', () => {
  function createService() {
    const replies: (() => void)[] = [];
    const request = () => new Promise((resolve) => replies.push(() => resolve({ body: { functions } })));
    const service = new ScriptsService(
      parseNodeId('node-1'),
      new FakeClock(),
      { request } as never,
      {} as never,
      {} as never,
    );
    const inspect = (text: string) =>
      service.inspect({ code: { language: 'python', filename: 'job.py', text }, params: {}, input: { range: [0, 1] } });
    return { replies, inspect };
  }

  it('of the same new script wait for one parse', async () => {
    const { replies, inspect } = createService();
    const all = Promise.all(Array.from({ length: 20 }, () => inspect('same')));
    await flushPromises();
    expect(replies).toHaveLength(1);
    replies[0]!();
    expect(await all).toMatchObject(Array.from({ length: 20 }, () => ({ functions })));
  });

  it('of different scripts start only a few parses at once', async () => {
    const { replies, inspect } = createService();
    const all = Promise.all(Array.from({ length: 20 }, (_, index) => inspect(`script ${index}`)));
    for (let done = 0; done < 20; done += 1) {
      await flushPromises();
      expect(replies).toHaveLength(Math.min(20, done + apiLimits.parsesMax));
      replies[done]!();
    }
    expect(await all).toHaveLength(20);
  });
});
