import type { NodeId } from '@das/kernel';
import { defaultTimings, strategies, type ElectionStrategy } from '@das/election';
import { SimClock } from './sim-clock.js';
import { SimDisk } from './sim-disk.js';
import type { SimNode } from './sim-node.js';
import type { ClusterOptions } from './cluster-options.js';

/** Creates the nodes of a simulated cluster from its options and its seed. */
export class Machines {
  readonly strategy: ElectionStrategy;
  readonly timings: typeof defaultTimings;

  constructor(
    private readonly options: ClusterOptions,
    private readonly rng: () => number,
  ) {
    const real = strategies[options.strategy ?? 'bully'];
    this.strategy = options.mutation?.wrapStrategy?.(real) ?? real;
    this.timings = { ...defaultTimings, ...options.timings, ...options.mutation?.timings };
  }

  createFirst(name: string): SimNode {
    const error = this.options.clockRate ?? 0;
    const rate = 1 + (this.rng() * 2 - 1) * error;
    const offset = error === 0 ? 0 : Math.floor(this.rng() * 1e6);
    return this.#createNode(name as NodeId, 0, new SimClock(rate, offset), new SimDisk(this.rng));
  }

  createNext({ name, life, clock, disk }: SimNode): SimNode {
    return this.#createNode(name, life + 1, clock, disk);
  }

  #createNode(name: NodeId, life: number, clock: SimClock, disk: SimDisk): SimNode {
    const { nodes, voters = nodes, priorities = {} } = this.options;
    const state = this.strategy.createState({
      self: name,
      instance: `${name}${life}`,
      priorities,
      voters: voters as readonly NodeId[],
      preempt: true,
      timings: this.timings,
    });
    const splitter = { up: true, epoch: life * 100 };
    return { name, clock, disk, life, state, up: false, paused: false, inbox: [], splitter };
  }
}
