/** The network and the time in memory, for tests. */
export { type Faults, MemoryNetwork, MemoryTransport } from './memory/memory-network.js';
export { SimulatedNode, type SimulatedNodeOptions, Simulation } from './memory/simulation.js';
export { VirtualClock, VirtualTime } from './memory/virtual-clock.js';
