// @tier ci
import { electionStrategyContract } from './election-strategy.contract.js';

electionStrategyContract('bully', { startMs: 2_000, crashMs: 2_500, needsMajority: false });
electionStrategyContract('raft', { startMs: 4_500, crashMs: 2_500, needsMajority: true });
electionStrategyContract('lease', { startMs: 2_000, crashMs: 4_000, needsMajority: false });
