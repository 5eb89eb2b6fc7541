import type { StrategyName } from '@das/election';
import { SimCluster } from './sim-cluster.js';
import type { ClusterOptions } from './cluster-options.js';

/** Properties that differ between strategies: the time that they need, and whether a part of the cluster without a majority may lead. */
export interface ContractTimes {
  /** Time from the first start to the first leader (ms). */
  readonly startMs: number;
  /** Time from the crash of a leader to the next leader (ms). */
  readonly crashMs: number;
  readonly needsMajority: boolean;
}

const five = ['a', 'b', 'c', 'd', 'e'];
const tenMinutes = 600_000;

/**
 * Contract suite of all strategies. An invariant checker watches every step: each term has one leader, no leader writes after its lease,
 * and no write of an earlier term takes effect.
 */
export function electionStrategyContract(strategy: StrategyName, times: ContractTimes): void {
  describe(`ElectionStrategy contract: ${strategy}`, () => {
    const cluster = (change: Partial<ClusterOptions> = {}): SimCluster =>
      new SimCluster({ seed: 7, nodes: ['a', 'b', 'c'], latencyMs: [1, 10], strategy, ...change });
    const startCluster = (change: Partial<ClusterOptions> = {}): { w: SimCluster; leader: string } => {
      const w = cluster(change);
      w.startAll();
      w.time.advanceTo(times.startMs + 2_000);
      return { w, leader: leaderIn(w) };
    };
    const run = (w: SimCluster, ms: number): void => w.time.advanceTo(w.time.now + ms);
    const leaderIn = (w: SimCluster): string => {
      const [leader, ...others] = w.listActingLeaders();
      expect(others).toEqual([]);
      expect(w.listReportedLeaders()).toEqual(w.names.filter((name) => w.isUp(name)).map(() => leader));
      return leader as string;
    };
    const cutOff = (w: SimCluster, name: string, how: 'both' | 'in' | 'out'): void => {
      for (const other of [...w.names.filter((node) => node !== name), 'store']) {
        if (how !== 'in') w.links.cutOneWay(name, other);
        if (how !== 'out') w.links.cutOneWay(other, name);
      }
    };

    it.each([1, 3, 5])('has one leader soon after %i nodes start, and all nodes follow it', (count) => {
      const { w } = startCluster({ nodes: five.slice(0, count) });
      expect(w.checker.steppedUpAt[0]?.at).toBeLessThanOrEqual(times.startMs);
    });

    it('has another leader soon after a crash of the leader', () => {
      for (let seed = 1; seed <= 20; seed += 1) {
        const { w, leader } = startCluster({ seed, nodes: five });
        run(w, seed * 37);
        const killed = w.time.now;
        w.crash(leader);
        run(w, times.crashMs);
        expect(leaderIn(w)).not.toBe(leader);
        expect(w.checker.steppedUpAt.at(-1)?.at).toBeLessThanOrEqual(killed + times.crashMs);
      }
    });

    it('rejects the writes of a leader that was suspended beyond its lease, and makes it follow', () => {
      const { w, leader } = startCluster();
      w.pause(leader);
      run(w, times.crashMs + 3_000);
      const next = w.listActingLeaders();
      expect(next).toHaveLength(1);
      expect(next).not.toContain(leader);
      w.resume(leader);
      run(w, 1_000);
      expect(leaderIn(w)).toBe(next[0]);
    });

    it('recovers from a network partition without intervention', () => {
      const { w, leader } = startCluster();
      cutOff(w, leader, 'both');
      run(w, times.crashMs + 1_000);
      const next = w.listActingLeaders().filter((name) => name !== leader);
      expect(next).toHaveLength(1);
      w.healAll();
      run(w, 5_000);
      expect(leaderIn(w)).toBe(next[0]);
    });

    it.each(['in', 'out'] as const)('recovers after its leader lost messages in one direction: %s', (how) => {
      const { w, leader } = startCluster({ nodes: five });
      cutOff(w, leader, how);
      run(w, times.crashMs + 4_000);
      expect(w.listActingLeaders().filter((name) => name !== leader).length).toBeLessThanOrEqual(1);
      w.healAll();
      run(w, times.crashMs);
      leaderIn(w);
    });

    it('keeps its leader for ten minutes when 10 % of all messages are lost', () => {
      for (let seed = 1; seed <= 10; seed += 1) {
        const w = cluster({ seed, loss: 0.1, clockRate: 0.05, trace: false });
        w.startAll();
        w.time.advanceTo(60_000);
        const changes = w.checker.steppedUpAt.length;
        w.time.advanceTo(tenMinutes + 60_000);
        expect(w.checker.steppedUpAt).toHaveLength(changes);
      }
    });

    it('hands over within half a second when the leader resigns or is stopped', () => {
      for (const how of ['resign', 'stop'] as const) {
        const { w, leader } = startCluster();
        const before = w.checker.steppedUpAt.length;
        if (how === 'stop') w.stop(leader);
        else w.deliverHint(leader, { kind: 'resign' });
        run(w, 500);
        expect(w.checker.steppedUpAt.length).toBe(before + 1);
        expect(leaderIn(w)).not.toBe(leader);
      }
    });

    it('resigns in favour of the node that is named', () => {
      const { w, leader } = startCluster({ nodes: five });
      const named = w.names.find((name) => name !== leader) as string;
      w.deliverHint(leader, { kind: 'resign', to: w.getNode(named).name });
      run(w, 500);
      expect(leaderIn(w)).toBe(named);
    });

    it('has a leader soon after each step of a rolling restart', () => {
      const { w } = startCluster();
      for (const name of w.names) {
        w.stop(name);
        run(w, 500);
        w.start(name);
        run(w, times.crashMs);
        leaderIn(w);
      }
      expect(w.checker.steppedUpAt.length).toBeLessThanOrEqual(1 + w.names.length * 2);
    });

    it('keeps its leader when another node reconnects after an hour', () => {
      const { w, leader } = startCluster({ trace: false });
      const alone = w.names.find((name) => name !== leader) as string;
      cutOff(w, alone, 'both');
      run(w, 3_600_000);
      const changes = w.checker.steppedUpAt.length;
      const { term } = w.store;
      w.healAll();
      run(w, 10_000);
      expect(leaderIn(w)).toBe(leader);
      expect({ changes, steppedUpAtLength: w.checker.steppedUpAt.length, term: w.store.term }).toEqual({
        changes: 1,
        steppedUpAtLength: 1,
        term,
      });
    });

    it(
      times.needsMajority
        ? 'leads only on the side of a majority'
        : 'lets a single node lead when all others have failed',
      () => {
        const { w } = startCluster({ nodes: five });
        for (const name of five.slice(1)) w.crash(name);
        run(w, times.crashMs + 5_000);
        expect(w.listActingLeaders()).toEqual(times.needsMajority ? [] : ['a']);
        for (const name of five.slice(1, 3)) w.start(name);
        run(w, times.crashMs + 2_000);
        leaderIn(w);
      },
    );

    it('has no leader while the store is unavailable, and elects one when it is available again', () => {
      const { w } = startCluster();
      w.store.away = true;
      run(w, 4_000);
      expect(w.listActingLeaders()).toEqual([]);
      w.store.away = false;
      run(w, times.crashMs + 1_000);
      leaderIn(w);
    });

    it('claims the next term for a new instance of the job-splitter, and keeps the leader', () => {
      const { w, leader } = startCluster();
      w.restartSplitter(leader);
      run(w, 500);
      expect(leaderIn(w)).toBe(leader);
      expect(w.store.term).toBe(2);
    });

    it('elects another leader when the job-splitter of the leader becomes silent', () => {
      const { w, leader } = startCluster();
      w.silenceSplitter(leader);
      run(w, 4_000);
      expect(leaderIn(w)).not.toBe(leader);
    });

    it('keeps a leader whose load delays its event loop and worsens its health score', () => {
      const { w, leader } = startCluster();
      run(w, 40_000);
      for (let i = 0; i < 100; i += 1) {
        w.deliverHint(leader, { kind: 'loopLag', lagMs: i < 50 ? 400 : 100 });
        w.deliverHint(leader, { kind: 'health', score: 8 });
        run(w, 1_000);
      }
      expect(w.checker.steppedUpAt).toHaveLength(1);
      run(w, 30_000);
      w.deliverHint(leader, { kind: 'health', score: 8 });
      run(w, times.crashMs);
      expect(leaderIn(w)).not.toBe(leader);
    });

    // A majority supports a leader for less than one timeout, so such a leader must resign after a stall.
    if (!times.needsMajority)
      it('keeps a busy leader through stalls that its lease covers, even if membership reports it dead', () => {
        const { w, leader } = startCluster({ nodes: [...five, 'f', 'g'] });
        for (let stalls = 0; stalls < 10; stalls += 1) {
          w.deliverHint(leader, { kind: 'loopLag', lagMs: 500 });
          run(w, 1_130);
          w.pause(leader);
          run(w, 1_800);
          for (const name of w.names) w.deliverHint(name, { kind: 'memberDead', node: w.getNode(leader).name });
          run(w, 100);
          w.resume(leader);
        }
        expect(w.checker.steppedUpAt).toHaveLength(1);
      });

    it('replaces a busy leader that has crashed, and is as fast as before when the load has ended', () => {
      for (const [calmMs, withinMs] of [
        [500, 4_000],
        [31_000, times.crashMs],
      ] as const) {
        const { w, leader } = startCluster();
        w.deliverHint(leader, { kind: 'loopLag', lagMs: 5_000 });
        run(w, calmMs);
        w.crash(leader);
        run(w, withinMs);
        expect(leaderIn(w)).not.toBe(leader);
      }
    });

    it('ignores false reports about members', () => {
      const { w, leader } = startCluster();
      for (let i = 0; i < 40; i += 1) {
        for (const name of w.names) {
          const kind = i % 2 === 0 ? 'memberDead' : 'memberAlive';
          w.deliverHint(name, { kind, node: w.getNode(leader).name });
        }
        run(w, 100);
      }
      expect(leaderIn(w)).toBe(leader);
      expect(w.checker.steppedUpAt).toHaveLength(1);
    });

    it('leaves no timer and sends nothing after it was stopped', () => {
      const { w, leader } = startCluster();
      for (const name of w.names) w.stop(name);
      expect(w.getState(leader).deadlines).toEqual({});
      const said = w.transcript.length;
      run(w, 60_000);
      expect(w.transcript).toHaveLength(said);
    });

    it('writes the same log for the same seed, byte for byte', () => {
      const story = (): string => {
        const w = cluster({ seed: 11, loss: 0.1, duplicates: 0.05, stragglers: 0.01, clockRate: 0.05 });
        w.startAll();
        run(w, 20_000);
        for (const name of w.listActingLeaders()) w.crash(name);
        run(w, 20_000);
        return w.transcript.join('\n');
      };
      const first = story();
      expect(first.length).toBeGreaterThan(100);
      expect(story()).toBe(first);
    });
  });
}
