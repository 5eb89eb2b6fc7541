// @tier ci
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { StrategyName } from '@das/election';
import { SimCluster } from './sim-cluster.js';

const three = ['a', 'b', 'c'];
const cluster = (strategy: StrategyName = 'bully'): SimCluster => new SimCluster({ seed: 7, nodes: three, strategy });

function startSettledCluster(strategy: StrategyName = 'bully'): SimCluster {
  const w = cluster(strategy);
  w.startAll();
  w.time.advanceTo(5_000);
  w.say('--');
  return w;
}

/**
 * Scenarios by name. The test compares the transcript of each scenario, which contains the messages of all nodes, with a stored text file.
 * `UPDATE_TRANSCRIPTS=1` rewrites the files.
 */
const scenarios: Record<string, () => SimCluster> = {
  'three nodes start': () => {
    const w = cluster();
    w.startAll();
    w.time.advanceTo(5_000);
    return w;
  },
  'the leader dies': () => {
    const w = startSettledCluster();
    w.crash('c');
    w.time.advanceTo(12_000);
    return w;
  },
  'two die': () => {
    const w = startSettledCluster();
    w.crash('c');
    w.crash('b');
    w.time.advanceTo(12_000);
    return w;
  },
  'a node dies during an election': () => {
    const w = startSettledCluster();
    w.crash('c');
    const kill = (): void => {
      // `b` has just objected to the election that `a` called.
      if (w.getState('a').phase === 'awaiting') w.crash('b');
      else w.time.callAfter(1, kill);
    };
    kill();
    w.time.advanceTo(12_000);
    return w;
  },
  'an old leader wakes': () => {
    const w = startSettledCluster();
    w.pause('c');
    w.time.advanceTo(11_000);
    w.resume('c');
    w.time.advanceTo(16_000);
    return w;
  },
  'the store is away for 5 s': () => {
    const w = startSettledCluster();
    w.store.away = true;
    w.say('the store is away');
    w.time.advanceTo(10_000);
    w.store.away = false;
    w.say('the store is back');
    w.time.advanceTo(16_000);
    return w;
  },
  'the leader is stopped': () => {
    const w = startSettledCluster();
    w.stop('c');
    w.time.advanceTo(8_000);
    return w;
  },
  'the job-splitter of the leader restarts, then another falls silent': () => {
    const w = startSettledCluster();
    w.restartSplitter('c');
    w.time.advanceTo(8_000);
    w.silenceSplitter('c');
    w.time.advanceTo(14_000);
    return w;
  },
  'a higher-ranked node joins': () => {
    const w = cluster();
    w.start('a');
    w.start('b');
    w.time.advanceTo(5_000);
    w.say('--');
    w.start('c');
    w.time.advanceTo(12_000);
    return w;
  },
  'raft starts, its leader dies': () => {
    const w = startSettledCluster('raft');
    w.crash(w.listActingLeaders()[0] as string);
    w.time.advanceTo(9_000);
    return w;
  },
  'raft hands over': () => {
    const w = startSettledCluster('raft');
    w.stop(w.listActingLeaders()[0] as string);
    w.time.advanceTo(6_000);
    return w;
  },
  'raft without a majority': () => {
    const w = startSettledCluster('raft');
    const leader = w.listActingLeaders()[0] as string;
    for (const name of three.filter((other) => other !== leader)) w.crash(name);
    w.time.advanceTo(14_000);
    return w;
  },
  'lease starts, its holder dies': () => {
    const w = startSettledCluster('lease');
    w.crash(w.listActingLeaders()[0] as string);
    w.time.advanceTo(14_000);
    return w;
  },
  'lease hands over': () => {
    const w = startSettledCluster('lease');
    w.stop(w.listActingLeaders()[0] as string);
    w.time.advanceTo(6_000);
    return w;
  },
};

describe('the transcript of an election', () => {
  it.each(Object.keys(scenarios))('is unchanged: %s', (name) => {
    const file = join(__dirname, 'testdata', `${name.replaceAll(/[^a-z0-9]+/g, '-')}.txt`);
    const text = `# ${name}\n${(scenarios[name] as () => SimCluster)().transcript.join('\n')}\n`;
    if (process.env['UPDATE_TRANSCRIPTS'] === '1') writeFileSync(file, text);
    expect(text).toBe(readFileSync(file, 'utf8'));
  });
});
